// SPDX-License-Identifier: Apache-2.0
// The data that cli/check/page_data.cpp writes, and the user's selection, which lives in the URL.
import { el, status } from "./dom.js";

const HEALTH_TONES = { healthy: "ok", changing: "info", problem: "error", unknown: "unknown" };

export const model = { data: null, vms: [], nodes: [], subjects: new Map() };
// Choices that are not worth a link.
export const local = { pages: new Map(), open: new Set() };

export const nameOf = (id) => id.slice(id.indexOf("/") + 1);
export const namespaceOf = (name) => name.split("/")[0];
// A VM is "vm/…" or "vmi/…" in findings, depending on whether it runs.
export const subjectOf = (id) => model.subjects.get(id.replace(/^vmi\//, "vm/"));
export const vmNamed = (name) => model.subjects.get(`vm/${name}`);
export const healthOf = ({ health, status: word }) => (word && word !== "running" ? `${health} (${word})` : health);
export const healthStatus = (subject) => status(HEALTH_TONES[subject.health], healthOf(subject));

function decodeVm([id, ...indexes]) {
  const [node, state, targets, protection, policy, history] = indexes.map((index) => model.data.pool[index]);
  return {
    id,
    name: nameOf(id),
    node,
    ...state,
    targets,
    protection,
    policy,
    history: history ?? [],
    findings: [],
    accepted: [],
  };
}

export function load(data) {
  model.data = data;
  model.vms = data.vms.map(decodeVm);
  model.nodes = data.nodes.map((node) => ({ ...node, id: `node/${node.name}`, vms: [], findings: [], accepted: [] }));
  model.subjects = new Map([
    ...model.vms.map((vm) => [`vm/${vm.name}`, vm]),
    ...model.nodes.map((node) => [node.id, node]),
  ]);
  for (const vm of model.vms) subjectOf(`node/${vm.node}`)?.vms.push(vm);
  for (const finding of data.findings) {
    const details = new Map(finding.details.toReversed().map((detail) => [detail.subject, detail]));
    for (const id of new Set([...finding.subjects, ...finding.affected])) {
      subjectOf(id)?.findings.push({ finding, detail: details.get(id) });
    }
  }
  for (const each of data.accepted) subjectOf(each.subject)?.accepted.push(each);
}

let parameters = new URLSearchParams();
export const selected = (key) => parameters.get(key) ?? "";

export function readUrl() {
  parameters = new URLSearchParams(location.hash.slice(1));
}

export function urlWith(changes) {
  const next = new URLSearchParams(parameters);
  for (const [key, value] of Object.entries(changes)) {
    if (value) next.set(key, value);
    else next.delete(key);
  }
  return `#${next}`;
}

export const redraw = () => document.dispatchEvent(new Event("redraw"));

// Changes the selection without a new entry in the browser's history.
export function select(changes) {
  history.replaceState(null, "", urlWith(changes));
  readUrl();
  redraw();
}

export function link(changes, ...children) {
  const href = urlWith({ show: "", sort: "", ...changes });
  return el("a", { href, "data-key": href }, children);
}

export function subjectLink(id) {
  if (!subjectOf(id)) return el("span", {}, id);
  return link({ view: id.startsWith("node/") ? "nodes" : "vms", show: nameOf(id) }, nameOf(id));
}

export const vmLink = (name) => (vmNamed(name) ? subjectLink(`vm/${name}`) : name);
export const nodeLink = (name) => (subjectOf(`node/${name}`) ? subjectLink(`node/${name}`) : name);

export const isProblem = ({ severity }) => severity === "error" || severity === "warning";
export const causesOf = (subject) =>
  subject ? [...subject.findings.map(({ finding }) => finding), ...subject.accepted].map(({ cause }) => cause) : [];

// Whether a row passes the filters. `text` is a function, because most rows are never searched.
export function matches({ namespaces, nodes, causes, text }) {
  const has = (key, values) => !selected(key) || values.includes(selected(key));
  if (!has("namespace", namespaces) || !has("node", nodes) || !has("cause", causes)) return false;
  const words = selected("search").toLowerCase().split(/\s+/).filter(Boolean);
  const searched = words.length > 0 ? text().toLowerCase() : "";
  return words.every((word) => searched.includes(word));
}

// matches() for a row about one VM.
export const matchesVm = (name, nodes, text, causes = causesOf(vmNamed(name))) =>
  matches({ namespaces: [namespaceOf(name)], nodes, causes, text });
