// SPDX-License-Identifier: Apache-2.0

// Cel evaluates the condition of a node hook as virt-handler does (pkg/plugins/cel of KubeVirt): with
// `vmi` of KubeVirt's own Go types by their JSON names, or with -go-names by their Go names. Each line of the file is
// {"condition": "…", "vmi": {…}}, each line of standard output "true", "false" or "error: …".
package main

import (
	"bufio"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"reflect"

	"github.com/google/cel-go/cel"
	"github.com/google/cel-go/ext"
	kubevirt "kubevirt.io/api/core/v1"
)

// As KubeVirt limits it.
const costLimit = 10_000_000

type question struct {
	Condition string                          `json:"condition"`
	VMI       kubevirt.VirtualMachineInstance `json:"vmi"`
}

func environment(goNames bool) (*cel.Env, error) {
	native := []any{reflect.TypeOf(&kubevirt.VirtualMachineInstance{})}
	if !goNames {
		native = append(native, ext.ParseStructTag("json"))
	}
	return cel.NewEnv(
		ext.NativeTypes(native...),
		ext.Strings(), ext.Math(), ext.Lists(),
		cel.Variable("vmi", cel.ObjectType("v1.VirtualMachineInstance")))
}

func evaluate(env *cel.Env, line []byte) (bool, error) {
	var asked question
	if err := json.Unmarshal(line, &asked); err != nil {
		return false, err
	}
	ast, issues := env.Compile(asked.Condition)
	if issues.Err() != nil {
		return false, issues.Err()
	}
	program, err := env.Program(ast, cel.CostLimit(costLimit))
	if err != nil {
		return false, err
	}
	value, _, err := program.Eval(map[string]any{"vmi": &asked.VMI})
	if err != nil {
		return false, err
	}
	answer, ok := value.Value().(bool)
	if !ok {
		return false, fmt.Errorf("expected a bool, found %v", value.Type())
	}
	return answer, nil
}

func run() error {
	goNames := flag.Bool("go-names", false, "name fields as Go does")
	flag.Parse()
	env, err := environment(*goNames)
	if err != nil {
		return err
	}
	if flag.NArg() != 1 {
		return fmt.Errorf("expected: cel [-go-names] FILE")
	}
	file, err := os.Open(flag.Arg(0))
	if err != nil {
		return err
	}
	defer file.Close()
	lines := bufio.NewScanner(file)
	lines.Buffer(nil, 1<<20)
	for lines.Scan() {
		if answer, err := evaluate(env, lines.Bytes()); err != nil {
			fmt.Printf("error: %q\n", err.Error())
		} else {
			fmt.Println(answer)
		}
	}
	return lines.Err()
}

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "cel: "+err.Error())
		os.Exit(1)
	}
}
