// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"sync"
	"time"
)

// service says whether one of KubeVirt's programs runs. The stand-in does that program's work only while it does.
type service struct {
	lock    sync.Mutex
	life    context.Context // ends when the program stops
	end     context.CancelFunc
	started chan struct{} // closed at the next start
}

func newService(runs bool) *service {
	s := &service{started: make(chan struct{})}
	s.life, s.end = context.WithCancel(context.Background())
	s.set(runs)
	return s
}

// set reports whether that is a change.
func (s *service) set(runs bool) bool {
	s.lock.Lock()
	defer s.lock.Unlock()
	if runs == (s.life.Err() == nil) {
		return false
	}
	if runs {
		s.life, s.end = context.WithCancel(context.Background())
		close(s.started)
		s.started = make(chan struct{})
	} else {
		s.end()
	}
	return true
}

// current is the context of the present run. It has ended if the program does not run.
func (s *service) current() context.Context {
	s.lock.Lock()
	defer s.lock.Unlock()
	return s.life
}

func (s *service) runs() bool { return s.current().Err() == nil }

// await waits until the program runs, and returns the context of that run.
func (s *service) await(ctx context.Context) (context.Context, error) {
	for {
		s.lock.Lock()
		life, started := s.life, s.started
		s.lock.Unlock()
		if life.Err() == nil {
			return life, nil
		}
		select {
		case <-started:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// persist repeats a write until it succeeds. It tries only while the program runs.
func (s *service) persist(write func(context.Context) error) {
	for ; ; time.Sleep(200 * time.Millisecond) {
		life, _ := s.await(context.Background())
		limited, cancel := context.WithTimeout(life, 5*time.Second)
		err := write(limited)
		cancel()
		if err == nil {
			return
		}
	}
}
