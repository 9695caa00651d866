// SPDX-License-Identifier: Apache-2.0
// The rehearsal of the upgrade.
import {
  bar,
  commandLine,
  count,
  duration,
  el,
  emptySection,
  labelled,
  lines,
  notice,
  paragraph,
  percent,
  section,
  status,
  track,
  withCost,
} from "./dom.js";
import { local, matches, matchesVm, model, namespaceOf, nodeLink, selected, vmLink } from "./state.js";
import { dataTable, nameList, paged, toggle } from "./table.js";

export const DRAIN_TONES = { completes: "ok", blocks: "error", unknown: "unknown" };
const HARMLESS_WARNINGS = ["pod-lost", "operator-waits", "quota-raised", "budget-ignored"];

export function drainStatus() {
  const { drain } = model.data;
  if (drain.steps.length === 0 || drain.verdict === "unknown") return status("unknown", "Unknown");
  if (drain.verdict === "blocks") {
    return status("error", `Blocks at step ${drain.steps.findIndex((step) => step.verdict === "blocks") + 1}`);
  }
  const stops = `Shuts down ${count(drain.shutdowns.length, "VM")}`;
  if (drain.shutdowns.some(({ forced }) => forced)) return status("error", stops);
  if (drain.warnings.some(({ code }) => !HARMLESS_WARNINGS.includes(code))) return status("warning", "May block");
  return drain.shutdowns.length > 0 ? status("warning", stops) : status("ok", "Completes");
}

function summarySection() {
  const { drain, drainHeadline } = model.data;
  const remarks = [
    ...drain.unknowns.map((text) => ["unknown", "Not checked: ", text, []]),
    ...drain.warnings.map(({ text, subjects }) => ["warning", "Warning: ", text, subjects]),
  ];
  const [shown, pager] = paged("remarks", remarks, "Remarks", 5);
  const order = drain.proposedOrder;
  return section(
    "drain",
    ["Upgrade rehearsal: ", drainStatus()],
    drain.steps.length > 0 && lines(drainHeadline).map((line) => paragraph(line)),
    shown.map(([tone, label, text, names]) =>
      notice(tone, status(tone, label), text, nameList(`remark:${text}`, names, vmLink)),
    ),
    pager,
    order &&
      notice(
        "info",
        `A better order (${order.verdict}, ${count(order.migrations, "migration")}):`,
        nameList("order", order.nodes, nodeLink),
      ),
  );
}

// The blockers or the shutdowns.
function stoppedSection(id, title, noun, items) {
  const none = model.data.drain.steps.length === 0 ? "No drain was rehearsed." : "The rehearsal found none.";
  if (items.length === 0) return emptySection(id, title, none);
  const name = ({ vmi, pod, object }) => vmi || pod || object;
  const other = (each) => each.object ?? `pod ${each.pod}`;
  const reasons = (each) => each.reasons ?? [each.reason, ...each.evidence];
  const key = (each) => `${id}:${name(each)}`;
  const columns = [
    { title: "Step", value: (each) => each.step + 1 },
    { title: "Node", value: (each) => each.node, show: (each) => nodeLink(each.node) },
    { title: "VM or pod", value: name, show: (each) => (each.vmi ? vmLink(each.vmi) : other(each)) },
    { title: "Cause", value: (each) => each.cause, show: (each) => toggle(key(each), each.cause || "details") },
    {
      title: "Reason",
      value: (each) => reasons(each).join("\n"),
      show: (each) => el("div", { class: "muted clipped" }, reasons(each)[0]),
    },
  ];
  const detail = (each) =>
    local.open.has(key(each)) &&
    notice(
      "error",
      reasons(each).map((text) => paragraph(text)),
      labelled(withCost("Fix", each.costText), each.fix),
      each.commands.map(commandLine),
    );
  const text = (each) => () => [name(each), each.node, each.cause, ...reasons(each)].join(" ");
  const found = items.filter((each) => matchesVm(name(each), [each.node], text(each), [each.cause]));
  return section(id, title, dataTable(id, noun, columns, found, { detail, total: items.length }));
}

function stepDetail(step) {
  if (!local.open.has(step.key)) return null;
  const [shown, pager] = paged(step.key, step.migrations, "Migrations");
  const moves = shown.map(({ vmi, target, seconds }) =>
    paragraph(vmLink(vmi), ` → ${target} (${seconds === null ? "duration unknown" : duration(seconds)})`),
  );
  return notice("info", moves, pager, labelled("Pods left pending", step.pendingPods.join(", ")));
}

function stepMatches(step) {
  const { blockers, shutdowns } = model.data.drain;
  const isWanted = selected("namespace") || selected("cause");
  const stopped = isWanted ? [...blockers, ...shutdowns].filter((each) => each.step === step.index) : [];
  return matches({
    namespaces: [...step.migrations, ...stopped].map((each) => namespaceOf(each.vmi || each.pod || "")),
    nodes: step.nodes,
    causes: stopped.map((each) => each.cause),
    text: () => [...step.nodes, step.verdict, ...step.migrations.map((each) => each.vmi)].join(" "),
  });
}

function stepsSection() {
  const steps = model.data.drain.steps.map((step, index) => ({ ...step, index, key: `step:${step.nodes[0]}` }));
  if (steps.length === 0) return emptySection("steps", "Steps", "No node was drained.");
  const end = Math.max(1, ...steps.map((step) => step.startSeconds + step.seconds));
  const position = (step) => ({
    left: percent(step.startSeconds * 0.98, end),
    width: percent(step.seconds * 0.98, end),
  });
  const moves = (step) => count(step.migrations.length, "migration");
  const columns = [
    { title: "Step", value: (step) => step.index + 1 },
    {
      title: "Nodes",
      value: (step) => step.nodes.join(" "),
      show: (step) => nameList(`${step.key}:nodes`, step.nodes, nodeLink),
    },
    { title: "Result", value: (step) => step.verdict, show: (step) => status(DRAIN_TONES[step.verdict], step.verdict) },
    {
      title: "Migrations",
      value: (step) => step.migrations.length,
      show: (step) => (step.migrations.length + step.pendingPods.length > 0 ? toggle(step.key, moves(step)) : "none"),
    },
    { title: "Duration", csvTitle: "Seconds", value: (step) => step.seconds, show: (step) => duration(step.seconds) },
    {
      title: "Timeline",
      csvTitle: "Start in seconds",
      value: (step) => step.startSeconds,
      show: (step) => track(bar(DRAIN_TONES[step.verdict], position(step))),
    },
  ];
  const options = { detail: stepDetail, total: steps.length };
  return section("steps", "Steps", dataTable("steps", "step", columns, steps.filter(stepMatches), options));
}

export function drainView() {
  const { blockers, shutdowns } = model.data.drain;
  return [
    summarySection(),
    stoppedSection("blockers", "Blockers", "blocker", blockers),
    stoppedSection("shutdowns", "Shutdowns", "shutdown", shutdowns),
    stepsSection(),
  ];
}
