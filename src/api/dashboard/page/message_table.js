// The table of messages. A row opens to show the whole message.
import { downloadButton, excerpt, fromBase64, fromText, showBytes } from "./bytes.js";
import { html, patch } from "./dom.js";
import { readWhole } from "./message_pages.js";
import { bar, button, link, quiet, table, warning } from "./widgets.js";
import { count, dateAndClock, size } from "./words.js";

const headersMax = 200;
const columns = [{ title: "Offset" }, { title: "Partition" }, { title: "Timestamp" }, { title: "Key" }, { title: "Value" }];

const bytesOf = (text, base64) => (typeof text === "string" ? fromText(text) : base64 ? fromBase64(base64) : null);
const keyOf = (message) => bytesOf(message.key, message.key_base64);
const valueOf = (message) => bytesOf(message.message, message.base64);
const entry = (name, ...content) => [html("dt", {}, name), html("dd", {}, content)];

function showDetails(cell, topic, message, asHex) {
  const { partition, offset, time, own_time, headers = [] } = message, value = valueOf(message);
  patch(cell, html("dl", {},
    entry("Key", showBytes(keyOf(message), asHex)),
    entry(value === null ? "Value" : `Value, ${size(value.length)}`, showBytes(value, asHex)),
    headers.length > 0 && entry("Headers", headers.slice(0, headersMax).map((header) => html("div", { class: "bar header" },
      html("pre", { class: "json-name" }, excerpt(bytesOf(header.name, header.name_base64))), showBytes(bytesOf(header.value, header.base64), asHex))),
    headers.length > headersMax && quiet(`… and ${count(headers.length - headersMax)} more`)),
    entry("Appended", html("pre", {}, time)),
    own_time && entry("Producer's time", html("pre", {}, own_time))),
  bar(button("Hex", () => showDetails(cell, topic, message, !asHex), { "aria-pressed": `${asHex}` }),
    value && downloadButton(value, `${topic.name}-${partition}-${offset}`),
    link("topics", topic.name, { partition, from: offset, open: offset }, "Link to this message")));
}

function rowOf(topic, message) {
  const opener = button(`${message.offset}`, null, { class: "plain", "aria-expanded": "false" });
  const row = html("tr", { class: "message", onclick }, html("td", {}, opener), html("td", {}, message.partition),
    html("td", { class: "quiet" }, dateAndClock(message.own_time ?? message.time)),
    [keyOf(message), valueOf(message)].map((bytes) => html("td", { class: "excerpt" }, excerpt(bytes))));
  async function onclick() {
    const wasOpen = opener.ariaExpanded === "true";
    opener.ariaExpanded = `${!wasOpen}`;
    if (wasOpen) return row.nextSibling.remove();
    const cell = html("td", { colspan: columns.length }, quiet("Loading …"));
    row.after(html("tr", { class: "details" }, cell));
    try {
      // Only a message whose value was cut has a size.
      showDetails(cell, topic, message.size === undefined ? message : await readWhole(topic, message), false);
    } catch (error) {
      patch(cell, warning(error.message));
    }
  }
  return row;
}

// `openOffset` names a message that is shown open.
export function messageTable(openOffset) {
  const element = table("Messages", columns, []), body = element.querySelector("tbody");
  element.id = "messages";
  return {
    element,
    isInUse: () => body.querySelector(".details, :focus-visible") !== null,
    clear: () => body.replaceChildren(),
    add(topic, messages) {
      for (const message of messages) {
        const row = body.appendChild(rowOf(topic, message));
        if (`${message.offset}` === openOffset) row.click();
      }
    },
  };
}
