// SPDX-License-Identifier: Apache-2.0
// The rehearsal of the upgrade.
import {
  commandLine,
  count,
  duration,
  el,
  emptySection,
  labelled,
  lines,
  notice,
  paragraph,
  section,
  status,
  withCost,
} from "./dom.js";
import { local, matches, matchesVm, model, namespaceOf, nodeLink, selected, subjectLink, vmLink } from "./state.js";
import { caption, dataTable, nameList, paged, toggle } from "./table.js";
import { DRAIN_TONES, timeline } from "./timeline.js";

// The two lists of the rehearsal, with the codes of their findings.
const STOPPED_LISTS = {
  blockers: { title: "Blockers", noun: "blocker", tone: "error", codes: ["drain-blocked"] },
  shutdowns: {
    title: "Shutdowns",
    noun: "shutdown",
    tone: "warning",
    codes: ["drain-shuts-down", "platform-stops-vm"],
  },
};

export function drainStatus() {
  const { drain } = model.data;
  if (drain.steps.length === 0 || drain.verdict === "unknown") return status("unknown", "Unknown");
  if (drain.verdict === "blocks") {
    return status("error", `Blocks at step ${drain.steps.findIndex((step) => step.verdict === "blocks") + 1}`);
  }
  const stops = `Shuts down ${count(drain.shutdowns.length, "VM")}`;
  if (drain.shutdowns.some(({ forced }) => forced)) return status("error", stops);
  if (drain.warnings.some(({ code, isNote }) => !isNote && code !== "pod-lost")) return status("warning", "May block");
  return drain.shutdowns.length > 0 ? status("warning", stops) : status("ok", "Completes");
}

function timelineSection(steps) {
  const detail = (step) => stepDetail(step, `lane:${step.key}`);
  return section(
    "drain",
    ["Upgrade rehearsal: ", drainStatus()],
    steps.length > 0 && [
      timeline(steps, { isMatch: stepMatches, detail }),
      lines(model.data.drainHeadline).map((line) => paragraph(line)),
    ],
  );
}

function remarksSection() {
  const { unknowns, warnings, proposedOrder: order } = model.data.drain;
  const remarks = [
    ...unknowns.map((text) => ["unknown", "Not checked: ", text, []]),
    ...warnings.map(({ isNote, text, subjects }) => [
      ...(isNote ? ["info", "Note: "] : ["warning", "Warning: "]),
      text,
      subjects,
    ]),
  ];
  if (remarks.length === 0 && !order) return null;
  const [shown, pager] = paged("remarks", remarks, "Remarks", 5);
  return section(
    "remarks",
    "Remarks",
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

const stoppedName = ({ vmi, pod, object }) => vmi || pod || object;
const stoppedId = ({ vmi, pod, object }) => object ?? (pod ? `pod/${pod}` : `vmi/${vmi}`);
const stoppedLink = (each) => (each.vmi ? vmLink(each.vmi) : subjectLink(stoppedId(each)));
const stoppedReasons = (each) => each.reasons ?? [each.reason, ...each.evidence];

const STOPPED_COLUMNS = [
  { title: "Step", value: (each) => each.step + 1 },
  { title: "Node", value: (each) => each.node, show: (each) => nodeLink(each.node) },
  { title: "VM or pod", value: stoppedName, show: stoppedLink },
  { title: "Cause", value: (each) => each.cause },
  {
    title: "Reason",
    value: (each) => stoppedReasons(each).join("\n"),
    show: (each) => [
      stoppedReasons(each).map((text) => el("div", { class: "muted" }, text)),
      labelled(withCost("Fix", each.costText), each.fix),
      each.commands.map(commandLine),
    ],
  },
];

// The blockers or the shutdowns that have one cause.
function causeGroup(id, cause, items) {
  const { noun, tone, codes } = STOPPED_LISTS[id];
  const { summary, fix, costText } = model.data.drain.causes[id][cause];
  const entries = model.data.accepted.filter((each) => codes.includes(each.code) && each.cause === cause);
  const subjects = new Set(entries.map((each) => each.subject));
  const accepted = items.filter((each) => subjects.has(stoppedId(each))).length;
  const key = `${id}:${cause}`;
  const first = [`${cause} · first at step ${items[0].step + 1}`, items[0].node && [", on ", nodeLink(items[0].node)]];
  return el(
    "div",
    { class: "group", "data-cause": cause },
    paragraph(
      status(items.some((each) => each.forced) ? "error" : tone, `${count(items.length, noun)}: `),
      el("strong", {}, toggle(key, summary)),
      el("span", { class: "muted" }, " ", first),
      accepted > 0 && ` · ${accepted} accepted, which does not change the drain`,
    ),
    labelled(withCost("Fix", costText), fix),
    local.open.has(key) ? dataTable(key, noun, STOPPED_COLUMNS, items) : nameList(`${key}:names`, items, stoppedLink),
  );
}

function stoppedSection(id) {
  const { title, noun } = STOPPED_LISTS[id];
  const items = model.data.drain[id];
  const none = model.data.drain.steps.length === 0 ? "No drain was rehearsed." : "The rehearsal found none.";
  if (items.length === 0) return emptySection(id, title, none);
  const text = (each) => () => [stoppedName(each), each.node, each.cause, ...stoppedReasons(each)].join(" ");
  const found = items.filter((each) => matchesVm(stoppedName(each), [each.node], text(each), [each.cause]));
  const groups = [...new Set(found.map((each) => each.cause))]
    .map((cause) => [cause, found.filter((each) => each.cause === cause)])
    .sort(([, a], [, b]) => b.length - a.length);
  return section(
    id,
    title,
    caption(id, noun, STOPPED_COLUMNS, found, items.length),
    groups.map(([cause, members]) => causeGroup(id, cause, members)),
  );
}

function stepDetail(step, key) {
  const { blockers, shutdowns } = model.data.drain;
  const stopped = (label, items) => {
    const own = items.filter((each) => each.step === step.index);
    return own.length > 0 && [el("strong", {}, label), nameList(`${key}:${label}`, own, stoppedLink)];
  };
  const [shown, pager] = paged(key, step.migrations, "Migrations");
  const moves = shown.map(({ vmi, target, seconds }) =>
    paragraph(vmLink(vmi), ` → ${target} (${seconds === null ? "duration unknown" : duration(seconds)})`),
  );
  return notice(
    "info",
    stopped("Blockers", blockers),
    stopped("Shutdowns", shutdowns),
    labelled("Migrations", `${step.migrations.length} in ${duration(step.seconds)}`),
    el("div", { class: "migrations" }, moves),
    pager,
    labelled("Pods left pending", step.pendingPods.join(", ")),
  );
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

function stepsSection(steps) {
  if (steps.length === 0) return emptySection("steps", "Steps", "No node was drained.");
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
      title: "Start",
      csvTitle: "Start in seconds",
      value: (step) => step.startSeconds,
      show: (step) => duration(step.startSeconds),
    },
  ];
  const options = { detail: (step) => local.open.has(step.key) && stepDetail(step, step.key), total: steps.length };
  return section("steps", "Steps", dataTable("steps", "step", columns, steps.filter(stepMatches), options));
}

export function drainView() {
  const steps = model.data.drain.steps.map((step, index) => ({ ...step, index, key: `step:${step.nodes[0]}` }));
  return [
    timelineSection(steps),
    Object.keys(STOPPED_LISTS).map(stoppedSection),
    remarksSection(),
    stepsSection(steps),
  ];
}
