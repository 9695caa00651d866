// SPDX-License-Identifier: Apache-2.0
// The table of nodes, and one node.
import {
  bar,
  bytes,
  count,
  el,
  emptySection,
  labelled,
  muted,
  paragraph,
  percent,
  section,
  status,
  track,
} from "./dom.js";
import { problemSummary, searchText, subjectNotices } from "./findings.js";
import { pressureOf, pressureSection } from "./pressure.js";
import {
  causesOf,
  healthOf,
  healthStatus,
  link,
  matches,
  model,
  namespaceOf,
  nodeLink,
  selected,
  subjectOf,
} from "./state.js";
import { dataTable } from "./table.js";
import { DRAIN_TONES } from "./timeline.js";
import { vmsTable } from "./vms.js";

function drainProgress(node) {
  const row = model.data.activity.drains.find((each) => each.node === node.name);
  if (!row) return "";
  const left = `${row.exact ? "" : "at least "}${count(row.vmsLeft, "VM")} left`;
  return `${row.signs.join(", ")}: ${left}, ${row.migrating} migrating, ${row.queued} queued`;
}

function memoryCell({ free, allocatable }) {
  if (free === undefined) return status("unknown", "unknown");
  const share = bar("ok", { width: percent(Math.max(free, 0), allocatable) });
  return [el("span", { class: "amount" }, `${bytes(free)} of ${bytes(allocatable)}`), track(share)];
}

function nodeColumns() {
  const { drain, pressure, activity } = model.data;
  const steps = new Map(drain.steps.flatMap((step) => step.nodes.map((name) => [name, step.verdict])));
  const pressures = new Map(pressure.nodes.map((each) => [each.node, pressureOf(each)]));
  const pressureFor = (node) => pressures.get(node.name) ?? [2, "unknown", "not measured"];
  const columns = [
    { title: "Node", value: (node) => node.name, show: (node) => nodeLink(node.name) },
    { title: "State", value: healthOf, show: healthStatus },
    { title: "VMs", value: (node) => node.vms.length },
    { title: "Free memory", csvTitle: "Free memory in bytes", value: (node) => node.free, show: memoryCell },
    activity.drains.length > 0 && { title: "Drain progress", value: drainProgress },
    {
      title: "Rehearsal",
      value: (node) => steps.get(node.name),
      show: ({ name }) => steps.has(name) && status(DRAIN_TONES[steps.get(name)], steps.get(name)),
    },
    pressure.nodes.some((each) => each.freshness) && {
      title: "Pressure",
      value: (node) => pressureFor(node)[2],
      order: (node) => pressureFor(node)[0],
      show: (node) => status(...pressureFor(node).slice(1)),
    },
    { title: "Node problem", value: problemSummary },
  ];
  return columns.filter(Boolean);
}

function nodeView(node) {
  return [
    section(
      "subject",
      [node.name, " ", healthStatus(node)],
      subjectNotices(node),
      labelled(
        "Free memory",
        node.free === undefined ? "unknown" : `${bytes(node.free)} of ${bytes(node.allocatable)}`,
      ),
      labelled("Drain progress", drainProgress(node)),
    ),
    pressureSection(node.name),
    node.vms.length > 0 ? section("vms", "VMs", vmsTable(node.vms)) : emptySection("vms", "VMs", "The input has none."),
  ];
}

const nodeMatches = (node) =>
  matches({
    namespaces: node.vms.map((vm) => namespaceOf(vm.name)),
    nodes: [node.name],
    causes: [node, ...node.vms].flatMap(causesOf),
    text: () => searchText(node),
  });

export function nodesView() {
  if (selected("show")) {
    const node = subjectOf(`node/${selected("show")}`);
    const missing = emptySection("subject", selected("show"), "The input has no such node.");
    return [paragraph(link({}, "← All nodes")), node ? nodeView(node) : missing];
  }
  if (model.nodes.length === 0) return emptySection("nodes", "Nodes", "No nodes were read.");
  const drained = new Set(model.data.activity.drains.map((each) => each.node));
  const needsAttention = (node) => node.health !== "healthy" || drained.has(node.name);
  const found = model.nodes.filter(nodeMatches).sort((a, b) => needsAttention(b) - needsAttention(a));
  return section(
    "nodes",
    "Nodes",
    dataTable("nodes", "node", nodeColumns(), found, { total: model.nodes.length }),
    muted("Free memory is the allocatable memory that no pod requests."),
    model.data.pressure.notes.map((note) => muted(`Note: ${note}`)),
  );
}
