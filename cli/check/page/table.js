// SPDX-License-Identifier: Apache-2.0
// Tables that sort, turn pages and export CSV.
import { count, el, muted, number } from "./dom.js";
import { local, redraw, select, selected } from "./state.js";

const PAGE_ROWS = 25;
const MAX_NAMES = 8;
const collator = new Intl.Collator("en", { numeric: true });

// `key` identifies the button across renderings, which restore the focus.
export function button(key, text, action, attributes = {}) {
  const onclick = () => {
    action();
    redraw();
  };
  return el("button", { type: "button", "data-key": key, onclick, ...attributes }, text);
}

export function toggle(key, text) {
  const action = () => local.open.delete(key) || local.open.add(key);
  return button(key, text, action, { class: "link", "aria-expanded": local.open.has(key) });
}

// Returns the visible part of a list, and the controls that page through it.
export function paged(key, items, noun, size = PAGE_ROWS) {
  const last = Math.max(0, Math.ceil(items.length / size) - 1);
  const page = Math.min(local.pages.get(key) ?? 0, last);
  const shown = items.slice(page * size, (page + 1) * size);
  const turn = (text, to) => {
    const target = Math.max(0, Math.min(last, to));
    return button(`${key}:${text}`, text, () => local.pages.set(key, target), { "aria-disabled": target === page });
  };
  const range = `${noun} ${number(page * size + 1)}–${number(page * size + shown.length)} of ${number(items.length)}`;
  const controls = [turn("Previous", page - 1), turn("Next", page + 1), el("span", { class: "muted" }, range)];
  return [shown, last > 0 && el("div", { class: "controls" }, controls)];
}

export function nameList(key, names, show) {
  const open = local.open.has(key);
  const [shown, pager] = open ? paged(key, names, "Names", 200) : [names.slice(0, MAX_NAMES)];
  const rest = number(names.length - MAX_NAMES);
  const more = names.length > MAX_NAMES && toggle(key, open ? "show fewer" : `and ${rest} more`);
  const items = shown.map((name) => el("span", {}, show(name)));
  return [el("div", { class: "subjects" }, items, more), pager];
}

// A spreadsheet runs a cell that starts like a formula, even in quotes. Some split a row at semicolons.
function csvCell(value) {
  if (typeof value === "number") return `${value}`;
  const text = (value ?? "").replace(/;(?=\s*[=+\-@＝＋－＠])/g, ";'");
  return `"${/^\s*[=+\-@＝＋－＠]|^[\t\r\n]/.test(text) ? "'" : ""}${text.replaceAll('"', '""')}"`;
}

function exportCsv(key, columns, items) {
  const head = columns.map((column) => column.csvTitle ?? column.title);
  const rows = [head, ...items.map((item) => columns.map((column) => column.value(item)))];
  const text = rows.map((cells) => `${cells.map(csvCell).join(",")}\r\n`).join("");
  // Without a byte order mark, Excel does not read the file as UTF-8.
  const href = URL.createObjectURL(new Blob(["\ufeff", text], { type: "text/csv" }));
  el("a", { href, download: `${key}.csv` }).click();
  URL.revokeObjectURL(href);
}

// Rows without a value come last in both directions.
function sorted(items, value, direction) {
  const keyed = items.map((item) => [value(item) ?? "", item]);
  keyed.sort(([a], [b]) => {
    if (a === "" || b === "") return (a === "") - (b === "");
    return direction * (typeof a === "number" && typeof b === "number" ? a - b : collator.compare(a, b));
  });
  return keyed.map(([, item]) => item);
}

function headingCell(key, column) {
  const id = `${key}:${column.title}`;
  const order = { [id]: "ascending", [`-${id}`]: "descending" }[selected("sort")] ?? "none";
  const sort = () => {
    local.pages.delete(key);
    select({ sort: order === "ascending" ? `-${id}` : id });
  };
  return el("th", { scope: "col", "aria-sort": order }, button(`sort:${id}`, column.title, sort, { class: "link" }));
}

// The number of items that pass the filters, and their export.
export function caption(key, noun, columns, items, total) {
  const summary = items.length === total ? count(total, noun) : `${number(items.length)} of ${count(total, noun)}`;
  if (items.length === 0) return muted(`${summary} match the filters.`);
  const csv = button(`${key}:csv`, "Export CSV", () => exportCsv(key, columns, items));
  return el("div", { class: "controls caption" }, el("span", { class: "muted", role: "status" }, summary), csv);
}

// A column has a `title` and a `value(item)` for CSV. It may have its own `show(item)` and `order(item)`.
// `detail(item)` may return content for a row below the item. `total` is the number of items before the filters.
export function dataTable(key, noun, columns, items, { detail, total = items.length } = {}) {
  if (items.length === 0) return caption(key, noun, columns, items, total);
  const column = columns.find(({ title }) => selected("sort").replace(/^-/, "") === `${key}:${title}`);
  const direction = selected("sort").startsWith("-") ? -1 : 1;
  const ordered = column ? sorted(items, column.order ?? column.value, direction) : items;
  const [shown, pager] = paged(key, ordered, "Rows");
  const rows = shown.map((item) => {
    const cells = columns.map(({ title, value, show }) =>
      el("td", { "data-label": title }, show ? show(item) : `${value(item) ?? ""}`),
    );
    const more = detail?.(item);
    return [el("tr", {}, cells), more && el("tr", { class: "detail" }, el("td", { colspan: cells.length }, more))];
  });
  const headings = columns.map((each) => headingCell(key, each));
  const table = el("table", { class: "data" }, el("thead", {}, el("tr", {}, headings)), el("tbody", {}, rows));
  return [caption(key, noun, columns, ordered, total), el("div", { class: "scroll" }, table), pager];
}
