// SPDX-License-Identifier: Apache-2.0
// The table of VMs, and one VM.
import {
  commandLine,
  count,
  el,
  emptySection,
  labelled,
  lines,
  muted,
  paragraph,
  section,
  status,
  timeText,
  withCost,
} from "./dom.js";
import { hasProblem, problemSummary, searchText, subjectNotices } from "./findings.js";
import { migrationsTable } from "./migrations.js";
import { healthOf, healthStatus, link, matchesVm, model, nodeLink, selected, vmLink, vmNamed } from "./state.js";
import { dataTable } from "./table.js";

const NOT_CHECKED = "not checked, because the input is incomplete";
const NODE_RESULTS = { "will fail": "warning", cannot: "error", unknown: "unknown", can: "ok" };

// Only a running VM has targets, protection and a policy.
export const isRunning = (vm) => Boolean(vm.targets || vm.protection || vm.policy);

function targetsStatus(vm) {
  if (!isRunning(vm)) return "";
  if (!vm.targets || vm.targets.verdict === "unknown") return status("unknown", "unknown");
  const { can, gaps } = vm.targets;
  return [
    can > 0 ? status("ok", count(can, "node")) : status("error", "none"),
    gaps > 0 && [" ", status("warning", `fails on ${gaps}`)],
  ];
}

const PROTECTION_TONES = { protected: "ok", unknown: "unknown", "protected if it has a target": "unknown" };

function protectionOf(vm) {
  const verdict = vm.protection?.verdict ?? (isRunning(vm) ? "unknown" : "");
  if (verdict !== "protected") return verdict;
  if (!vm.targets) return "protected if it has a target";
  return vm.protection.isPartial ? "partly protected" : verdict;
}

export const isPartlyProtected = (vm) => protectionOf(vm) === "partly protected";
export const protectionTone = (vm) => PROTECTION_TONES[protectionOf(vm)] ?? "warning";

function protectionStatus(vm) {
  const verdict = protectionOf(vm);
  return verdict && status(protectionTone(vm), verdict);
}

const VM_COLUMNS = [
  { title: "VM", value: (vm) => vm.name, show: (vm) => vmLink(vm.name) },
  { title: "Node", value: (vm) => vm.node, show: (vm) => nodeLink(vm.node) },
  { title: "Health", value: healthOf, show: healthStatus },
  {
    title: "Targets",
    value: ({ targets }) => (targets?.verdict === "unknown" ? null : targets?.can),
    show: targetsStatus,
  },
  { title: "Protection", value: protectionOf, show: protectionStatus },
  { title: "Problem", value: problemSummary },
];

export const vmsTable = (vms, total) => dataTable("vms", "VM", VM_COLUMNS, vms, { total });

// `runs` holds pairs of a verdict and the number of consecutive nodes that have it.
function nodeVerdicts(vm) {
  const { pool, nodes } = model.data;
  const runs = pool[vm.targets.runs];
  const rows = [];
  for (let run = 0; run < runs.length; run += 2) {
    const [verdict, code, gap, text] = pool[runs[run]];
    const row = { result: gap ? "will fail" : verdict, code: verdict === "can" ? "" : code, text };
    for (let n = 0; n < runs[run + 1]; n++) rows.push({ node: nodes[rows.length].name, ...row });
  }
  const order = Object.keys(NODE_RESULTS);
  return rows.filter((row) => row.node !== vm.node).sort((a, b) => order.indexOf(a.result) - order.indexOf(b.result));
}

const VERDICT_COLUMNS = [
  { title: "Node", value: (row) => row.node, show: (row) => nodeLink(row.node) },
  { title: "Result", value: (row) => row.result, show: (row) => status(NODE_RESULTS[row.result], row.result) },
  { title: "Code", value: (row) => row.code },
  { title: "Reason", value: (row) => row.text, show: (row) => lines(row.text).map((line) => el("div", {}, line)) },
];

const shellWord = (text) => (/^[\w./-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\"'\"'")}'`);

function targetsSection(vm) {
  if (!vm.targets) return emptySection("targets", "Targets", NOT_CHECKED);
  const rows = nodeVerdicts(vm);
  const label = vm.targets.verdict === "cannot" ? "For every node" : "Unknown for every node";
  const isAbridged = !vm.targets.obstacles && rows.some((row) => row.code && !row.text);
  return section(
    "targets",
    ["Targets: ", targetsStatus(vm)],
    lines(vm.targets.obstacles).map((line) => labelled(label, line)),
    isAbridged && [
      muted("The page of a cluster this large has only each node's code for this VM. This command prints the reasons:"),
      commandLine(`${model.data.whereCommand} ${shellWord(vm.name)}`),
    ],
    rows.length > 0 && dataTable("targets", "node", VERDICT_COLUMNS, rows),
  );
}

const HISTORY_COLUMNS = [
  { title: "Time", value: (each) => each.time, show: (each) => el("time", {}, timeText(each.time)) },
  {
    title: "Reason",
    value: (each) => each.reason,
    show: (each) => (each.warning ? status("warning", each.reason) : each.reason),
  },
  { title: "Message", value: (each) => each.text },
];

function vmView(vm) {
  const migrations = model.data.activity.migrations.filter((each) => each.vmi === vm.name);
  return [
    section(
      "subject",
      [vm.name, " ", healthStatus(vm)],
      subjectNotices(vm),
      labelled("Status", [vm.status || "unknown", vm.node && [" on ", nodeLink(vm.node)]]),
      isRunning(vm) && [
        labelled("Protection", vm.protection ? [protectionStatus(vm), " ", vm.protection.why] : NOT_CHECKED),
        labelled(withCost("To protect it", vm.protection?.costText), vm.protection?.fix),
        labelled("Migration policy", vm.policy ?? NOT_CHECKED),
      ],
    ),
    migrations.length > 0 && section("migrations", "Migrations", migrationsTable(migrations)),
    isRunning(vm) && targetsSection(vm),
    vm.history.length > 0
      ? section("history", "History", dataTable("history", "event", HISTORY_COLUMNS, vm.history))
      : emptySection("history", "History", "No Events or migrations were found."),
  ];
}

export function vmsView() {
  if (selected("show")) {
    const vm = vmNamed(selected("show"));
    const missing = emptySection("subject", selected("show"), "The input has no such VM.");
    return [paragraph(link({}, "← All VMs")), vm ? vmView(vm) : missing];
  }
  if (model.vms.length === 0) return emptySection("vms", "VMs", "The input has no VMs.");
  const text = (vm) => () => [searchText(vm), vm.node, protectionOf(vm), vm.targets?.obstacles].join(" ");
  const found = model.vms.filter(
    (vm) => (!selected("problems") || hasProblem(vm)) && matchesVm(vm.name, [vm.node], text(vm)),
  );
  return section(
    "vms",
    "VMs",
    vmsTable(found, model.vms.length),
    muted("The targets of each VM are evaluated separately."),
    model.data.notes.map((note) => muted(`Note: ${note}`)),
  );
}
