// The parts that all views are made of.
import { addressOf, currentRoute, remember } from "./address.js";
import { html, patch, svg } from "./dom.js";
import { count, visible } from "./words.js";

const rowsPerPage = 100;

export const link = (section, name, query, label = name) => html("a", { href: addressOf(section, name, query) }, html("bdi", {}, visible(label)));
export const button = (label, onclick, attributes = {}) => html("button", { type: "button", onclick, ...attributes }, label);
export const badge = (text, level = "") => html("span", { class: `badge ${level}` }, text);
export const quiet = (text) => html("span", { class: "quiet" }, text);
export const bar = (...children) => html("div", { class: "bar" }, children);
export const card = (...children) => html("section", { class: "card" }, children);
export const stack = (...children) => html("div", { class: "stack" }, children);
export const entry = (name, ...content) => [html("dt", {}, name), html("dd", {}, content)];
export const warning = (...children) => html("p", { class: "warning" }, children);

export const heading = (steps, ...actions) => bar(html("h1", {}, steps.map((step, i) => [i > 0 && quiet(" / "), step])), actions);

export const facts = (values) => html("dl", { class: "card facts" },
  Object.entries(values).map(([name, value]) => html("div", {}, html("dt", {}, name), html("dd", {}, value))));

// Returns a number with a bar that compares it with the largest of its column.
export const share = (value, largest) =>
  [count(value), svg("svg", { class: "share", "aria-hidden": "true" }, svg("rect", { width: `${(100 * value) / (largest || 1)}%`, height: 6 }))];

export const sum = (rows, field) => rows.reduce((total, row) => total + (row[field] ?? 0), 0);

// A column is {title, cell(row), kind, order(row)}. The kinds are CSS classes: "number", "text" (wraps) and "minor" (not on phones).
export const numberColumn = (title, order, format = count, kind = "") => ({ title, order, cell: (row) => format(order(row)), kind: `number ${kind}` });
export const nameColumn = (title, section) => ({ title, order: ({ name }) => name, cell: ({ name }) => link(section, name), kind: "text" });

export function table(label, columns, rows) {
  return html("div", { class: "scroll", tabindex: 0, role: "region", "aria-label": label }, html("table", {},
    html("thead", {}, html("tr", {}, columns.map(({ title, kind, sorted }) => html("th", { scope: "col", class: kind, "aria-sort": sorted }, title)))),
    html("tbody", {}, rows.map((row) => html("tr", {}, columns.map(({ cell, kind }) => html("td", { class: kind }, cell(row))))))));
}

// Returns {element, show(rows)}: a table that the user can sort, and filter by the rows' names.
export function listing(label, columns, ifEmpty) {
  let { filter = "", sort = columns[0].title } = currentRoute().query;
  let rows = [], limit = rowsPerPage;
  const holder = html("div"), total = html("p", { class: "legend" });

  function change(newFilter, newSort) {
    [filter, sort] = [newFilter, newSort];
    remember({ filter, sort: sort === columns[0].title ? null : sort });
    draw();
  }

  function sortable(column) {
    const up = column.title, down = `-${up}`;
    const [first, second] = column.kind?.includes("number") ? [down, up] : [up, down];
    return { ...column, sorted: sort === up ? "ascending" : sort === down && "descending",
      title: button(up, () => change(filter, sort === first ? second : first)) };
  }

  function draw() {
    const order = columns.find(({ title }) => title === sort.replace(/^-/, ""))?.order ?? columns[0].order;
    const found = rows.filter(({ name }) => name.toLowerCase().includes(filter.toLowerCase()))
      .sort((a, b) => (sort[0] === "-" ? -1 : 1) * ((order(a) > order(b)) - (order(a) < order(b))));
    patch(total, rows.length > 0 && `${count(Math.min(found.length, limit))} of ${count(rows.length)}`);
    if (found.length === 0) return patch(holder, html("p", { class: "empty" }, rows.length === 0 ? ifEmpty : "No name matches the filter."));
    patch(holder, table(label, columns.map((column) => (column.order ? sortable(column) : column)), found.slice(0, limit)),
      found.length > limit && button("Show more", () => { limit += rowsPerPage; draw(); }));
  }

  const search = html("input", { name: "filter", type: "search", value: filter, placeholder: "Filter by name", "aria-label": "Filter by name",
    oninput: () => change(search.value, sort) });
  return { element: card(stack(bar(search, total), holder)), show(fresh) { rows = fresh; draw(); } };
}
