// Shows the text of a schema's version, and what has changed between two versions.
import { showJson } from "./bytes.js";
import { html } from "./dom.js";
import { indented, isJson } from "./json_text.js";
import { lineDiff } from "./line_diff.js";
import { quiet } from "./widgets.js";
import { plural, visible } from "./words.js";

const contextLines = 3;
// The fields of Avro and the properties of JSON Schema are at this depth, so each of them usually gets one line.
const fieldDepth = 2;

export const showSchema = ({ schema }) => html("pre", {}, isJson(schema) ? showJson(indented(schema, fieldDepth)) : visible(schema));

// Two versions may differ only in their references. A Protobuf text may have several statements on one line.
const linesOf = ({ schema, references = [] }) => [
  ...references.map(({ name, subject, version }) => `reference ${name}: ${subject}, version ${version}`),
  ...(isJson(schema) ? indented(schema, fieldDepth).split("\n") : schema.trimEnd().split(/\r?\n|(?<=[;{}]) +(?=[^\s/])/))];

// A new last field gives the one before it a comma, which is no change of that field.
const comparable = (line) => line.trim().replace(/,$/, "");

export function showChanges(older, newer) {
  const before = linesOf(older), after = linesOf(newer), marks = lineDiff(before.map(comparable), after.map(comparable));
  const isNearChange = (at) => marks.slice(Math.max(at - contextLines, 0), at + contextLines + 1).trim() !== "";
  const rows = [];
  for (let at = 0, old = 0, fresh = 0, skipped = 0; at < marks.length; at++) {
    const mark = marks[at], line = `${mark} ${visible(mark === "-" ? before[old] : after[fresh])}`;
    if (mark !== "+") old++;
    if (mark !== "-") fresh++;
    skipped = isNearChange(at) ? 0 : skipped + 1;
    if (skipped === 0) rows.push(html({ "+": "ins", "-": "del" }[mark] ?? "span", {}, line));
    else if (at + 1 === marks.length || isNearChange(at + 1)) rows.push(quiet(`  … ${plural(skipped, "unchanged line")}`));
  }
  const linesWith = (mark) => plural(marks.split(mark).length - 1, "line");
  const summary = marks.trim() === "" ? "the texts differ at most in their layout" : `${linesWith("+")} added, ${linesWith("-")} removed`;
  // A call cannot have as many arguments as a long schema has lines.
  const lines = html("pre", { class: "diff" });
  for (const row of rows) lines.append(row);
  return [html("p", {}, `From version ${older.version} to ${newer.version}: ${summary}.`), lines];
}
