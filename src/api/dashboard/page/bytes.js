// Shows users' bytes as indented JSON, text or hex, and reads them back from a field.
import { html, setText } from "./dom.js";
import { choice } from "./forms.js";
import { coloured, indented, isJson } from "./json_text.js";
import { badge, button, quiet } from "./widgets.js";
import { size, visible } from "./words.js";

const shownBytesMax = 64 * 1024, excerptLengthMax = 200, bytesPerLine = 16, carriageReturn = 13;
// A decoded value has at most this much JSON, so it is always shown whole.
const shownJsonMax = 1024 * 1024;

export const fromText = (text) => new TextEncoder().encode(text);
export const toBase64 = (bytes) => btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));
export const toHex = (bytes) => Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join(" ");

export function fromBase64(base64) {
  const text = atob(base64);
  return new Uint8Array(text.length).map((_, i) => text.charCodeAt(i));
}

// Returns null for bytes that are not UTF-8, or that contain a NUL as binary formats do.
export function toText(bytes) {
  try {
    return bytes.includes(0) ? null : new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    return null;
  }
}

// Returns null unless a text field can hold the bytes. It would drop carriage returns.
export const toFieldText = (bytes) => (bytes.includes(carriageReturn) ? null : toText(bytes));

// Changing the format converts the dialog's field `value`, or refuses, so that it never changes the bytes.
export function formatChoice(chosen = "text") {
  function onchange({ target }) {
    const { value } = target.form.elements, problem = target.form.querySelector("output");
    if (target.value === chosen) return;
    try {
      const bytes = typedBytes({ value: value.value, format: chosen });
      const converted = target.value === "hex" ? toHex(bytes) : toFieldText(bytes);
      if (converted === null) throw new Error("The value stays hex, because a text field cannot hold its bytes. To replace it with text, clear it first.");
      [value.value, chosen] = [converted, target.value];
      setText(problem, "");
    } catch (error) {
      target.value = chosen;
      setText(problem, error.message);
    }
  }
  return choice("The value is written as", "format", [["text", "Text"], ["hex", "Hex"]], chosen, { onchange });
}

export function typedBytes({ value, format }) {
  if (format === "text") return fromText(value);
  const digits = value.replace(/\s/g, "");
  if (digits.length % 2 !== 0 || /[^0-9a-f]/i.test(digits)) throw new Error("The value is not hex. Write two digits for each byte, as in 00 ff 1a.");
  return Uint8Array.from(digits.match(/../g) ?? [], (pair) => parseInt(pair, 16));
}

function hexDump(bytes) {
  return Array.from({ length: Math.ceil(bytes.length / bytesPerLine) }, (_, i) => {
    const line = bytes.subarray(i * bytesPerLine, (i + 1) * bytesPerLine);
    const letters = String.fromCharCode(...line).replace(/[^ -~]/g, ".");
    return `${(i * bytesPerLine).toString(16).padStart(4, "0")}  ${toHex(line).padEnd(3 * bytesPerLine)} ${letters}`;
  }).join("\n");
}

// Colours need an element for each token, which is too slow for a long text. So is the layout of all its lines, which the
// browser therefore gets in blocks, of which it lays out only the visible ones.
export const showJson = (json) => (json.length <= shownBytesMax ? coloured(json)
  : visible(json).match(/(?:[^\n]+\n?){1,500}/g).map((lines) => html("span", { class: "json-block" }, lines)));

// Returns the beginning of the bytes, for one line of a table.
export function excerpt(bytes) {
  if (bytes === null) return quiet("null");
  const text = toText(bytes);
  return text === null ? [badge("hex"), " ", toHex(bytes.subarray(0, excerptLengthMax / 3))] : visible(text.slice(0, excerptLengthMax));
}

export function showBytes(bytes, asHex = false) {
  if (!bytes?.length) return quiet(bytes === null ? "null" : "empty");
  const text = asHex ? null : toText(bytes);
  const asJson = text !== null && isJson(text), lengthMax = asJson ? shownJsonMax : shownBytesMax, start = text?.slice(0, lengthMax);
  return [html("pre", { class: text === null && "hex" }, text === null ? hexDump(bytes.subarray(0, lengthMax)) : asJson ? showJson(indented(start)) : visible(start)),
    (text ?? bytes).length > lengthMax && quiet(`This is only the beginning of ${size(bytes.length)}.`)];
}

export const downloadButton = (bytes, name) => button("Download", () => {
  const href = URL.createObjectURL(new Blob([bytes], { type: "application/octet-stream" }));
  html("a", { href, download: name }).click();
  URL.revokeObjectURL(href);
});
