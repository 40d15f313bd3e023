// The table of messages. A row opens to show the whole message.
import { downloadButton, excerpt, showBytes } from "./bytes.js";
import { html, patch } from "./dom.js";
import { bytesOf, contentExcerpt, decodingMark, showContent } from "./message_content.js";
import { readWhole } from "./message_pages.js";
import { bar, button, entry, link, quiet, table, warning } from "./widgets.js";
import { count, dateAndClock, size } from "./words.js";

const headersMax = 200;
// A row also shows the producer's timestamp if that is further than this from the append time.
const ownTimeDistanceMs = 60_000;
const columns = [{ title: "Offset" }, { title: "Partition" }, { title: "Appended" }, { title: "Key" }, { title: "Value" }];

function showDetails(cell, topic, message, asHex) {
  const { partition, offset, time, own_time, headers = [], keyContent, valueContent } = message, value = valueContent.bytes;
  patch(cell, html("dl", {},
    entry("Key", showContent(topic, keyContent, asHex)),
    entry(value === null ? "Value" : `Value, ${size(value.length)}`, showContent(topic, valueContent, asHex)),
    headers.length > 0 && entry("Headers", headers.slice(0, headersMax).map((header) => html("div", { class: "bar header" },
      html("pre", { class: "json-name" }, excerpt(bytesOf(header.name, header.name_base64))), showBytes(bytesOf(header.value, header.base64), asHex))),
    headers.length > headersMax && quiet(`… and ${count(headers.length - headersMax)} more`)),
    entry("Appended", html("pre", {}, time)),
    own_time && entry("Producer's time", html("pre", {}, own_time))),
  bar(button("Hex", () => showDetails(cell, topic, message, !asHex), { "aria-pressed": `${asHex}` }),
    value && downloadButton(value, `${topic.name}-${partition}-${offset}`),
    link("topics", topic.name, { partition, from: offset, open: offset }, "Link to this message")));
}

// The append time comes first, because that is what the field for the start takes.
const timesOf = ({ time, own_time = time }) => [dateAndClock(time),
  Math.abs(new Date(own_time) - new Date(time)) > ownTimeDistanceMs && html("p", { class: "legend own-time" }, `producer: ${dateAndClock(own_time)}`)];

function rowOf(topic, message) {
  const opener = button(`${message.offset}`, null, { class: "plain", "aria-expanded": "false" });
  const keyCell = html("td", { class: "excerpt" }), valueCell = html("td", { class: "excerpt" });
  const row = html("tr", { class: "message", onclick }, html("td", {}, opener), html("td", {}, message.partition),
    html("td", { class: "quiet" }, timesOf(message)), keyCell, valueCell);
  function showExcerpts() {
    patch(keyCell, contentExcerpt(message.keyContent));
    patch(valueCell, decodingMark(topic, message.valueContent), contentExcerpt(message.valueContent));
  }
  showExcerpts();
  message.whenDecoded?.then(showExcerpts);
  async function onclick() {
    const wasOpen = opener.ariaExpanded === "true";
    opener.ariaExpanded = `${!wasOpen}`;
    if (wasOpen) return row.nextSibling.remove();
    const cell = html("td", { colspan: columns.length }, quiet("Loading …"));
    row.after(html("tr", { class: "details" }, cell));
    try {
      const whole = message.valueContent.isCut ? await readWhole(topic, message) : message;
      showDetails(cell, topic, whole, false);
      whole.whenDecoded?.then(() => showDetails(cell, topic, whole, cell.querySelector("[aria-pressed=true]") !== null));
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
