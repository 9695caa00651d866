// SPDX-License-Identifier: Apache-2.0
// The frame of the page: the verdict, the tiles, the filters, and the updates of a served page.
import { classesView } from "./classes.js";
import { byId, el, lines, number, paragraph, status, timeText } from "./dom.js";
import { drainStatus, drainView } from "./drain.js";
import { acceptedSection, findingsSection, verdictTone } from "./findings.js";
import { migrationsView } from "./migrations.js";
import { nodesView } from "./nodes.js";
import { link, load, local, model, namespaceOf, readUrl, select, selected } from "./state.js";
import { isPartlyProtected, isRunning, protectionTone, vmsView } from "./vms.js";

const POLL_MS = 2000;
const POLL_TIMEOUT_MS = 330_000;
const VIEWS = new Map([
  ["", ["Findings", () => [el("div", { id: "tiles" }, tiles()), acceptedSection(), findingsSection()]]],
  ["upgrade", ["Upgrade", drainView]],
  ["nodes", ["Nodes", nodesView]],
  ["vms", ["VMs", vmsView]],
  ["migrations", ["Migrations", migrationsView]],
  ["cpus", ["CPU classes", classesView]],
]);

// A verdict that is neither `good` nor "unknown" is bad.
function share(verdicts, good, badTone) {
  const goods = verdicts.filter((each) => each === good).length;
  const unknowns = verdicts.filter((each) => each === "unknown").length;
  const known = verdicts.length - unknowns;
  if (known === 0) return status("unknown", "Unknown");
  let tone = unknowns > 0 || !model.data.isComplete ? "unknown" : "ok";
  if (goods < known) tone = badTone;
  if (unknowns === 0) return status(tone, `${number(goods)} of ${number(known)}`);
  return status(tone, `${number(goods)} yes, ${number(known - goods)} no, ${number(unknowns)} unknown`);
}

function protectedShare(running) {
  const verdicts = running.map((vm) => (isPartlyProtected(vm) ? "partly" : protectionTone(vm)));
  if (!verdicts.includes("partly")) return share(verdicts, "ok", "warning");
  const parts = Object.entries({ ok: "fully", partly: "partly", warning: "not", unknown: "unknown" })
    .map(([verdict, word]) => [verdicts.filter((each) => each === verdict).length, word])
    .filter(([amount, word]) => amount > 0 || word === "fully");
  return status("warning", parts.map(([amount, word]) => `${number(amount)} ${word}`).join(", "));
}

function tiles() {
  const running = model.vms.filter(isRunning);
  const verdicts = (key) => running.map((vm) => vm[key]?.verdict ?? "unknown");
  const health = model.nodes.map((node) => (node.health === "changing" ? "healthy" : node.health));
  return [
    link({ view: "upgrade" }, "Upgrade", drainStatus()),
    link({ view: "nodes" }, "Nodes without a problem", share(health, "healthy", "error")),
    link({ view: "vms", sort: "vms:Targets" }, "VMs that can migrate", share(verdicts("targets"), "can", "error")),
    link({ view: "vms" }, "Protected VMs", protectedShare(running)),
  ];
}

function navigation(current) {
  return [...VIEWS].map(([view, [title]]) => {
    const { length } = model.data.activity.migrations;
    const tab = link({ view }, view === "migrations" && length > 0 ? `${title} (${length})` : title);
    if (view === current) tab.ariaCurrent = "page";
    return tab;
  });
}

// The options are replaced only when they change, because that closes an open list.
function showOptions(id, all, values) {
  const options = ["", ...[...new Set([...values, selected(id)])].filter(Boolean).sort()];
  const list = byId(id);
  if ([...list.options].map((each) => each.value).join("\n") !== options.join("\n")) {
    list.replaceChildren(...options.map((value) => el("option", { value }, value || all)));
  }
  list.value = selected(id);
}

function showFilters(view) {
  const { findings, accepted, nodes, drain } = model.data;
  const causes = [...findings, ...accepted, ...drain.blockers, ...drain.shutdowns].map((each) => each.cause);
  const namespaces = model.vms.map((vm) => namespaceOf(vm.name));
  const nodeNames = nodes.map((node) => node.name);
  byId("filters").hidden = view === "cpus" || (view !== "" && selected("show") !== "");
  byId("problems").parentElement.hidden = view !== "vms";
  byId("problems").checked = selected("problems") !== "";
  if (byId("search").value !== selected("search")) byId("search").value = selected("search");
  showOptions("namespace", "All namespaces", namespaces);
  showOptions("node", "All nodes", nodeNames);
  showOptions("cause", "All causes", causes);
}

function render() {
  const { data } = model;
  const focused = document.activeElement?.dataset.key;
  const view = VIEWS.has(selected("view")) ? selected("view") : "";
  const [verdict, ...more] = lines(data.headline);
  const scrolled = [...document.querySelectorAll(".scroll")].map((each) => each.scrollLeft);
  const parts = {
    cluster: data.cluster,
    tabs: navigation(view),
    verdict: status(verdictTone(), verdict),
    summary: view === "" && more.map((line) => paragraph(line)),
    source: `${data.isDump ? "Dump" : "Cluster"} ${data.cluster} as of ${timeText(data.time)} · version ${data.version}`,
    view: VIEWS.get(view)[1](),
  };
  for (const [id, part] of Object.entries(parts)) byId(id).replaceChildren(...el("div", {}, part).childNodes);
  document.title = `${data.cluster} · ${VIEWS.get(view)[0]} · virt-scout`;
  showFilters(view);
  for (const [index, each] of document.querySelectorAll(".scroll").entries()) each.scrollLeft = scrolled[index] ?? 0;
  const keyed = [...document.querySelectorAll("[data-key]")];
  if (focused) keyed.find((each) => each.dataset.key === focused)?.focus({ preventScroll: true });
}

// The revision of the data in the page itself is not known.
let revision = '"0"';
let isFetching = false;

// The server answers 304 until the cluster has changed. A request without a revision makes it evaluate at once.
async function update(isForced) {
  if (isFetching) return;
  isFetching = true;
  try {
    const headers = isForced ? {} : { "If-None-Match": revision };
    const response = await fetch(`/data${location.search}`, { headers, signal: AbortSignal.timeout(POLL_TIMEOUT_MS) });
    if (!response.ok && response.status !== 304) throw new Error(await response.text());
    if (response.ok) {
      load(await response.json());
      revision = response.headers.get("ETag");
      // Rendering would clear text that the user has selected.
      if (isForced || getSelection().isCollapsed) render();
      else revision = '"0"';
    }
    byId("stale").replaceChildren(status("warning", "Paused. "), "The page is not updated while text is selected.");
    byId("stale").hidden = revision !== '"0"';
  } catch (error) {
    const text = `This page shows ${timeText(model.data.time)}. The update failed: ${error.message}`;
    byId("stale").replaceChildren(status("error", "Stale data. "), text);
    byId("stale").hidden = false;
  }
  isFetching = false;
}

function setTheme(dark) {
  document.documentElement.dataset.theme = dark ? "dark" : "light";
  byId("theme").textContent = dark ? "Light theme" : "Dark theme";
}

function onFilter({ target }) {
  local.pages.clear();
  const checked = target.checked ? "1" : "";
  select({ [target.id]: target.type === "checkbox" ? checked : target.value });
}

setTheme(matchMedia("(prefers-color-scheme: dark)").matches);
byId("theme").addEventListener("click", () => setTheme(document.documentElement.dataset.theme !== "dark"));
byId("search").addEventListener("input", onFilter);
for (const id of ["namespace", "node", "cause", "problems"]) byId(id).addEventListener("change", onFilter);
document.addEventListener("redraw", render);
document.addEventListener("keydown", (event) => {
  if (event.key !== "/" || event.target === byId("search") || byId("filters").hidden) return;
  event.preventDefault();
  byId("search").focus();
});
window.addEventListener("hashchange", () => {
  readUrl();
  local.pages.delete("targets");
  render();
  window.scrollTo(0, 0);
});
readUrl();
load(JSON.parse(byId("data").textContent));
render();
if (document.querySelector("meta[http-equiv]").content.includes("connect-src") && location.protocol === "http:") {
  byId("refresh").hidden = false;
  byId("refresh").addEventListener("click", () => update(true));
  setInterval(() => document.hidden || update(false), POLL_MS);
  update(false);
}
