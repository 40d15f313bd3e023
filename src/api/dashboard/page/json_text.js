// Lays out and colours JSON. The tokens are kept as written, because parsing would round 64-bit numbers.
import { html } from "./dom.js";
import { visible } from "./words.js";

const indentMax = 32, inlineLengthMax = 100;
// The beginning of a long text may end inside a string.
const stringPattern = String.raw`"[^"\\]*(?:\\.[^"\\]*)*"?`;
const tokenPattern = new RegExp(String.raw`${stringPattern}|\{\}|\[\]|[\w.+-]+|\S`, "g");
const scalarPattern = new RegExp(String.raw`(${stringPattern}|[\w.+-]+)`);
const steps = new Map([["{", 1], ["[", 1], ["}", -1], ["]", -1]]);

export function isJson(text) {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

// Returns the tokens of the object or array that opens at `first`, or null if they do not fit on one line.
function shortContainer(tokens, first) {
  for (let at = first, depth = 0, length = 0; at < tokens.length && (length += tokens[at].length) <= inlineLengthMax; at++) {
    if ((depth += steps.get(tokens[at]) ?? 0) === 0) return tokens.slice(first, at + 1);
  }
  return null;
}

// Returns the JSON, or its beginning, with one value on each line. From the depth `inlineFrom` on, short objects and arrays get only one line.
export function indented(json, inlineFrom = Infinity) {
  const tokens = json.match(tokenPattern), parts = [];
  let depth = 0;
  const newLine = (step) => `\n${"  ".repeat(Math.min(Math.max(depth += step, 0), indentMax))}`;
  for (let at = 0; at < tokens.length; at++) {
    const token = tokens[at], step = steps.get(token) ?? 0;
    const inline = step > 0 && depth >= inlineFrom && shortContainer(tokens, at);
    if (inline) {
      parts.push(inline.map((each) => (each === "," || each === ":" ? `${each} ` : each)).join(""));
      at += inline.length - 1;
    } else if (step < 0) {
      parts.push(newLine(step), token);
    } else {
      parts.push(token, step > 0 || token === "," ? newLine(step) : token === ":" ? " " : "");
    }
  }
  return parts.join("");
}

export const coloured = (json) => json.split(scalarPattern).map((part, i, parts) => (i % 2 === 0 ? part
  : html("span", { class: `json-${parts[i + 1][0] === ":" ? "name" : part[0] === '"' ? "string" : "literal"}` }, visible(part))));
