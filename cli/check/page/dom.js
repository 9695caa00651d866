// SPDX-License-Identifier: Apache-2.0
// Elements and formats that all views share. Text from the cluster only ever becomes text nodes.

export const SYMBOLS = { ok: "✓", error: "✕", warning: "▲", unknown: "?", info: "–" };

export const byId = (id) => document.getElementById(id);

export function el(tag, attributes, ...children) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (name.startsWith("on")) element.addEventListener(name.slice(2), value);
    else if (name === "style") Object.assign(element.style, value);
    else element.setAttribute(name, value);
  }
  for (const child of children.flat(Infinity)) if (child) element.append(child);
  return element;
}

export const number = (n) => n.toLocaleString("en");
export const count = (n, noun) => `${number(n)} ${noun}${n === 1 ? "" : "s"}`;
export const lines = (text) => text.split("\n").filter(Boolean);
export const percent = (part, whole) => `${Math.max(0, Math.min(100, (100 * part) / (whole || 1)))}%`;
export const timeText = (time) => (time ? time.replace("T", " ").replace("Z", " UTC") : "an unknown time");

export function duration(seconds) {
  if (seconds < 120) return `${seconds} s`;
  const minutes = Math.round(seconds / 60);
  return minutes < 120 ? `${minutes} min` : `${Math.floor(minutes / 60)} h ${minutes % 60} min`;
}

export function bytes(value) {
  return Math.abs(value) < 2 ** 30 ? `${Math.round(value / 2 ** 20)} MiB` : `${(value / 2 ** 30).toFixed(1)} GiB`;
}

export const paragraph = (...children) => el("p", {}, children);
export const muted = (...children) => el("p", { class: "muted" }, children);
export const notice = (tone, ...children) => el("div", { class: `notice ${tone}` }, children);
export const labelled = (label, text) => text && paragraph(el("strong", {}, `${label}: `), text);
export const status = (tone, text) =>
  el("span", { class: `status ${tone}` }, el("span", { "aria-hidden": true }, `${SYMBOLS[tone]} `), text);
export const bar = (tone, style) => el("div", { class: `bar ${tone}`, style });
export const track = (...children) => el("div", { class: "track" }, children);

export const section = (id, title, ...children) => el("section", { id }, el("h2", {}, title), children);
// A section without data.
export const emptySection = (id, title, text) =>
  el("section", { id, class: "empty" }, el("h2", {}, title), el("span", { class: "muted" }, text));

export function commandLine(command) {
  const code = el("code", {}, command);
  const onclick = async ({ target }) => {
    try {
      await navigator.clipboard.writeText(command);
      target.textContent = "Copied";
    } catch {
      getSelection().selectAllChildren(code);
      target.textContent = "Press Ctrl-C";
    }
  };
  return el("div", { class: "command" }, code, el("button", { type: "button", onclick }, "Copy"));
}

export const withCost = (label, costText) => (costText ? `${label} (${costText})` : label);
