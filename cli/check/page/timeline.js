// SPDX-License-Identifier: Apache-2.0
// All steps of the upgrade on one time axis.
import { bar, count, duration, el, number, percent, status } from "./dom.js";
import { local, model, select, selected } from "./state.js";
import { button, toggle } from "./table.js";

export const DRAIN_TONES = { completes: "ok", blocks: "error", unknown: "unknown" };
// With more steps, each row holds several, and a click on it zooms in.
const TIMELINE_ROWS = 40;
const MAX_TICKS = 11;
const TICK_SECONDS = [1, 5, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 10_800, 21_600, 43_200];
const DAY_SECONDS = 86_400;

const drainEnd = (step) => step.startSeconds + step.seconds;
const stepEnd = (step) => drainEnd(step) + step.nodeSeconds;
const stepRange = (steps) => `${steps[0].index + 1}-${steps.at(-1).index + 1}`;

// The axis starts and ends at a tick. It omits the end of a window that would dwarf the steps.
function timeAxis(steps, windowEnd) {
  const first = Math.min(...steps.map((step) => step.startSeconds));
  const last = Math.max(first + 1, ...steps.map(stepEnd));
  const span = (windowEnd > last && windowEnd - first < 3 * (last - first) ? windowEnd : last) - first;
  const tick =
    TICK_SECONDS.find((each) => span / each <= MAX_TICKS) ?? DAY_SECONDS * Math.ceil(span / MAX_TICKS / DAY_SECONDS);
  const from = Math.floor(first / tick) * tick;
  const length = Math.ceil((first + span - from) / tick) * tick;
  const at = (seconds) => percent(seconds - from, length);
  return {
    ticks: Array.from({ length: length / tick + 1 }, (_, index) => from + index * tick),
    at,
    place: (start, seconds) => ({ left: at(start), width: percent(seconds, length) }),
    grid: { backgroundSize: percent(tick, length) },
    windowEnd: windowEnd >= from && windowEnd <= from + length ? at(windowEnd) : null,
  };
}

function tickText(seconds) {
  const parts = { h: Math.floor(seconds / 3600), min: Math.floor(seconds / 60) % 60, s: seconds % 60 };
  const words = Object.entries(parts).flatMap(([unit, value]) => (value > 0 ? `${value} ${unit}` : []));
  return words.join(" ") || "0";
}

const windowLine = (style) => el("div", { class: "limit", style });

function axisRow(axis) {
  const labels = axis.ticks.map((each) => el("span", { style: { left: axis.at(each) } }, tickText(each)));
  return el("div", { class: "lane axis muted" }, el("span", {}, "Step and nodes"), el("div", {}, labels));
}

function stepBars(step, axis) {
  const deadline = model.data.drain.drainDeadlineSeconds;
  const excess = step.exceedsDeadline ? step.seconds - deadline : 0;
  return [
    step.nodeSeconds > 0 && bar("node-time", axis.place(drainEnd(step), step.nodeSeconds)),
    bar(`drain ${DRAIN_TONES[step.verdict]}`, axis.place(step.startSeconds, step.seconds)),
    excess > 0 && bar("late", axis.place(step.startSeconds + deadline, excess)),
  ];
}

// Says in words what the bars show by colour.
function laneNotes(steps) {
  const note = (tone, words, test) => {
    const { length } = steps.filter(test);
    return length > 0 && [status(tone, steps.length > 1 ? `${number(length)} ${words}` : words), " "];
  };
  return [
    note("error", "blocked", (step) => step.verdict === "blocks"),
    note("unknown", "unknown", (step) => step.verdict === "unknown"),
    note("warning", "over the deadline", (step) => step.exceedsDeadline),
  ];
}

function laneLabel(steps) {
  const range = stepRange(steps);
  if (steps.length === 1) return toggle(`lane:${range}`, `${steps[0].index + 1} ${steps[0].nodes.join(", ")}`);
  return button(`lane:${range}`, `Steps ${range.replace("-", "–")}`, () => select({ steps: range }), { class: "link" });
}

function lane(steps, axis, { isMatch, detail }) {
  const names = steps.flatMap((step) => step.nodes).join(", ");
  const title = `${names}: from ${duration(steps[0].startSeconds)} to ${duration(stepEnd(steps.at(-1)))}`;
  const bars = steps.map((step) => stepBars(step, axis));
  return [
    el(
      "div",
      { class: steps.some(isMatch) ? "lane" : "lane faded", title },
      laneLabel(steps),
      el("div", { class: "bars", style: axis.grid }, bars, axis.windowEnd && windowLine({ left: axis.windowEnd })),
      el("span", {}, laneNotes(steps)),
    ),
    steps.length === 1 && local.open.has(`lane:${stepRange(steps)}`) && detail(steps[0]),
  ];
}

function timelineLegend(steps, isZoomed) {
  const { drainDeadlineSeconds: deadline, window: limit } = model.data.drain;
  const entry = (mark, text) => el("span", {}, el("div", { class: "swatch" }, mark), text);
  const has = (verdict) => steps.some((step) => step.verdict === verdict);
  const condition = has("blocks") ? ", once nothing blocks" : "";
  return el(
    "div",
    { class: "legend muted" },
    has("completes") && entry(bar("ok", {}), "Drain"),
    has("blocks") && entry(bar("error", {}), "Blocked drain"),
    has("unknown") && entry(bar("unknown", {}), "Unknown result"),
    deadline && entry(bar("late", {}), `Past the deadline of ${tickText(deadline)}`),
    steps.some((step) => step.nodeSeconds > 0)
      ? entry(bar("node-time", {}), "Node upgrade")
      : el("span", {}, "Node upgrades are not included; add --node-time."),
    limit &&
      entry(
        windowLine({}),
        `Window of ${tickText(limit.seconds)}: fits ${limit.steps} of ${count(steps.length, "step")}${condition}`,
      ),
    isZoomed && button("lane:all", "Show all steps", () => select({ steps: "" }), { class: "link strong" }),
  );
}

// `options.isMatch(step)` is whether the step passes the filters. `options.detail(step)` is shown after a click.
export function timeline(steps, options) {
  const [first, last] = selected("steps").split("-").map(Number);
  const zoomed = steps.filter((step) => step.index + 1 >= first && step.index + 1 <= last);
  const shown = zoomed.length > 0 ? zoomed : steps;
  const size = Math.ceil(shown.length / TIMELINE_ROWS);
  const rows = Array.from({ length: Math.ceil(shown.length / size) }, (_, n) => shown.slice(n * size, (n + 1) * size));
  const axis = timeAxis(shown, model.data.drain.window?.seconds);
  return el(
    "div",
    { id: "timeline", class: rows.length > TIMELINE_ROWS / 2 ? "dense" : "" },
    timelineLegend(steps, zoomed.length > 0),
    axisRow(axis),
    rows.map((row) => lane(row, axis, options)),
  );
}
