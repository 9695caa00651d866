// SPDX-License-Identifier: Apache-2.0
// The findings of the check, and the problems of one VM or node.
import { commandLine, count, el, emptySection, labelled, notice, paragraph, section, status, withCost } from "./dom.js";
import {
  isProblem,
  link,
  local,
  matches,
  model,
  nameOf,
  namespaceOf,
  select,
  selected,
  subjectLink,
  subjectOf,
} from "./state.js";
import { button, dataTable, nameList, paged, toggle } from "./table.js";

const SEVERITIES = ["error", "unknown", "warning", "info"];
const MAX_EVIDENCE = 2;

const findingKey = ({ code, cause, severity }) => `${severity}/${code}/${cause}`;

function advice({ evidence = [], fix, costText, commands = [] }) {
  return [
    evidence.slice(0, MAX_EVIDENCE).map((text) => labelled("Evidence", text)),
    labelled(withCost("Fix", costText), fix),
    commands.map(commandLine),
  ];
}

// As with `check -n`, a finding about a node or the whole cluster passes the namespace filter.
function subjectMatches(finding, id) {
  const isClusterWide = id ? /^(node|component)\//.test(id) : finding.subjects.length === 0;
  return matches({
    namespaces: [isClusterWide ? selected("namespace") : namespaceOf(nameOf(id))],
    nodes: [id.startsWith("node/") ? nameOf(id) : subjectOf(id)?.node],
    causes: [finding.cause],
    text: () => `${id} ${finding.code} ${finding.cause} ${finding.summary} ${finding.text} ${finding.fix}`,
  });
}

function findingDetail(finding) {
  const key = findingKey(finding);
  if (selected("show") !== key) {
    return finding.fix && el("div", { class: "muted fix" }, `${withCost("Fix", finding.costText)}: ${finding.fix}`);
  }
  const passes = (id) => subjectMatches(finding, id);
  const [subjects, affected] = [finding.subjects.filter(passes), finding.affected.filter(passes)];
  const example = finding.details.find(({ subject }) => passes(subject)) ?? finding.details[0];
  const hasVms = [...subjects, ...affected].some((id) => /^vmi?\//.test(id));
  return notice(
    finding.severity,
    paragraph(finding.text),
    nameList(key, subjects, subjectLink),
    affected.length > 0 && [labelled("Affects", finding.affects), nameList(`${key}:affected`, affected, subjectLink)],
    example.text !== finding.text && labelled(example.subject || "Details", example.text),
    finding.subjects.length > 1 && example.text === finding.text && paragraph(`For ${example.subject}:`),
    advice(example),
    hasVms && paragraph(link({ view: "vms", cause: finding.cause }, "List the VMs with this cause")),
  );
}

function problemCell(finding) {
  const key = findingKey(finding);
  const isOpen = selected("show") === key;
  const open = () => select({ show: isOpen ? "" : key });
  return button(key, finding.summary, open, { class: "link strong", "aria-expanded": isOpen });
}

function subjectsCell({ subjects, who, affects }) {
  return [
    subjects.length === 1 ? subjectLink(subjects[0]) : who || "cluster",
    affects && el("div", { class: "muted" }, `affects ${affects}`),
  ];
}

const FINDING_COLUMNS = [
  {
    title: "Severity",
    value: (each) => each.severity,
    order: (each) => SEVERITIES.indexOf(each.severity),
    show: (each) => status(each.severity, each.severity),
  },
  {
    title: "Subjects",
    value: (each) => each.subjects.join(" "),
    order: (each) => each.subjects.length,
    show: subjectsCell,
  },
  { title: "Problem", value: (each) => `${each.text} Fix: ${each.fix}`, show: problemCell },
  { title: "Code", value: (each) => each.code },
  { title: "Cause", value: (each) => each.cause },
];

export function findingsSection() {
  const { findings, isFiltered } = model.data;
  if (findings.length === 0) return emptySection("findings", "Findings", isFiltered ? "None is selected." : "None.");
  const found = findings.filter((each) =>
    ["", ...each.subjects, ...each.affected].some((id) => subjectMatches(each, id)),
  );
  const options = { detail: findingDetail, total: findings.length };
  return section("findings", "Findings", dataTable("findings", "finding", FINDING_COLUMNS, found, options));
}

const acceptedName = ({ code, cause }) => (cause ? `${code}/${cause}` : code);

const ACCEPTED_COLUMNS = [
  FINDING_COLUMNS[0],
  {
    title: "Subject",
    value: (each) => each.subject,
    show: ({ subject }) => (subject ? subjectLink(subject) : "cluster"),
  },
  {
    title: "Finding",
    value: acceptedName,
    show: (each) => [acceptedName(each), el("div", { class: "muted" }, each.text)],
  },
  { title: "Source", value: (each) => each.source },
  { title: "Reason", value: (each) => each.reason },
  { title: "Until", value: (each) => each.until, show: ({ until }) => until && el("time", {}, until) },
];

// One line, until the user opens it.
export function acceptedSection() {
  const { accepted, unusedAccepts: unused } = model.data;
  if (accepted.length + unused.length === 0) return null;
  const title = toggle("accepted", count(accepted.length, "accepted finding"));
  if (!local.open.has("accepted")) {
    const remark = unused.length > 0 && [" ", status("warning", count(unused.length, "unused acceptance"))];
    return emptySection("accepted", title, [
      "They do not set the exit code. An accepted blocker still blocks a drain.",
      remark,
    ]);
  }
  const passes = (each) => subjectMatches({ ...each, subjects: [], summary: each.reason, fix: "" }, each.subject);
  const [shown, pager] = paged("unused", unused, "Unused acceptances", 5);
  return section(
    "accepted",
    title,
    accepted.length > 0 &&
      dataTable("accepted", "finding", ACCEPTED_COLUMNS, accepted.filter(passes), { total: accepted.length }),
    shown.map((each) => notice("warning", status("warning", `${each.state}: `), each.text)),
    pager,
  );
}

export function verdictTone() {
  const { findings, accepted, isComplete, isFiltered } = model.data;
  const worst = SEVERITIES.find((severity) => findings.some((each) => each.severity === severity));
  if (worst && worst !== "info") return worst;
  if (!isComplete) return "unknown";
  return isFiltered || accepted.some(isProblem) ? "info" : "ok";
}

const problemsOf = (subject) => model.data.problems[subject.id] ?? [];

export const hasProblem = (subject) =>
  subject.health === "problem" ||
  subject.findings.some(({ finding }) => isProblem(finding)) ||
  subject.accepted.some(isProblem);

export function problemSummary(subject) {
  const summaries = subject.findings.filter(({ finding }) => isProblem(finding)).map(({ finding }) => finding.summary);
  const accepted = subject.accepted.filter(isProblem).map((each) => `${acceptedName(each)} (accepted)`);
  return [...new Set([...summaries, ...accepted])].join("; ") || (problemsOf(subject)[0]?.text ?? "");
}

export function searchText(subject) {
  const findings = subject.findings.map(({ finding, detail }) => [finding.cause, finding.summary, detail?.text]);
  return [subject.name, subject.health, subject.status, ...findings.flat(), problemSummary(subject)].join(" ");
}

// As in `describe`, a problem that has a root shows the root's fix instead of its own.
function problemNotices(id, label, seen) {
  seen.add(id);
  return (model.data.problems[id] ?? []).map((problem) => {
    const hasRoot = Object.hasOwn(model.data.problems, problem.root);
    return [
      notice(
        "error",
        paragraph(label, status("error", problem.code), " ", problem.text),
        advice(hasRoot ? { evidence: problem.evidence } : problem),
      ),
      hasRoot && !seen.has(problem.root) && rootNotices(problem.root, seen),
    ];
  });
}

const rootNotices = (id, seen) => problemNotices(id, ["Caused by ", subjectLink(id), ": "], seen);

// The subject's own problems, then the other findings that name it.
export function subjectNotices(subject) {
  const own = problemsOf(subject);
  const isShown = ({ finding, detail }) => own.some(({ code, root }) => (detail ? code === finding.code : root));
  return [
    subject.health === "unknown" && notice("unknown", `The input lacks ${subject.lacks}.`),
    problemNotices(subject.id, "", new Set()),
    subject.findings
      .filter((each) => !isShown(each))
      .map(({ finding, detail = finding }) =>
        notice(finding.severity, paragraph(status(finding.severity, finding.code), " ", detail.text), advice(detail)),
      ),
    subject.accepted.map(({ severity, code, text, source, reason, until }) =>
      notice(
        severity,
        paragraph(status(severity, code), " ", text),
        labelled(until ? `Accepted until ${until}` : "Accepted", reason || `by ${source}`),
      ),
    ),
  ];
}
