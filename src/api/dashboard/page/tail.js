// The last messages, live. Followed as events while a person could read along; when they come faster, the last ones
// of each look are fetched and the others are counted. A person may also go to another place of the log and look around
// there; what comes meanwhile is kept.
import { ask, follow } from "./ask.js";
import { byId, html, setText } from "./dom.js";
import { queryOf } from "./place.js";
import { count, visible } from "./words.js";

const keptMax = 1000, shownMax = 300, firstMax = 100, glance = 60;
const fastPerSecond = 400, slowPerSecond = 200;
const textMax = 2000;

const holder = byId("tail");
const kept = [];     // {offset, time, text, note}
let fresh = [];      // not shown yet
let filter = "";
let isPaused = false;
let next = null;     // the offset that is expected next
let firstKept = 0;   // the oldest message of this member
let source = null;
let isFast = false;
let isLooking = false;
let seen = null;     // {at, offset} of the last status
let isScheduled = false;
let isAtEnd = true;  // as the reader scrolled last: then what comes is scrolled to
let visited = null;  // the lines of another place, which are shown instead of the last ones
let problem = "";    // why a place could not be gone to
let mayRead = true;  // false: the token lacks that right

function lineOf(message) {
  const isText = typeof message.message === "string";
  const whole = isText ? message.message : message.base64;
  const text = visible(whole.length > textMax ? whole.slice(0, textMax) : whole).replace(/\n$/, "");
  const left = whole.length - textMax;
  const note = (isText ? "" : "not UTF-8, in base64 ") + (left > 0 ? `… ${count(left)} more characters` : "");
  return { offset: message.offset, time: message.time, text, note };
}

function rowOf(line) {
  if (line.offset === null) return html("div", { class: "row note" }, line.text);
  return html("div", { class: "row" }, html("span", { class: "offset" }, String(line.offset)),
    html("time", { datetime: line.time, title: line.time }, new Date(line.time).toLocaleTimeString("en-GB")),
    html("span", { class: "text" }, line.text, line.note ? html("span", { class: "bytes" }, ` ${line.note}`) : null));
}

const matches = (line) => filter === "" || (line.offset !== null && line.text.toLowerCase().includes(filter));

function add(line) {
  kept.push(line);
  if (kept.length > keptMax) kept.shift();
  if (isPaused || visited) return;
  fresh.push(line);
  if (fresh.length > keptMax) fresh.shift();
  schedule();
}

function take(message) {
  if (next !== null && message.offset < next) return;
  if (next !== null && message.offset > next) {
    add({ offset: null, text: `… ${count(message.offset - next)} messages not shown …` });
  }
  next = message.offset + 1;
  add(lineOf(message));
}

function schedule() {
  if (isScheduled) return;
  isScheduled = true;
  requestAnimationFrame(() => {
    isScheduled = false;
    show(fresh.splice(0));
  });
}

function show(lines) {
  holder.append(...lines.filter(matches).slice(-shownMax).map(rowOf));
  while (holder.childElementCount > shownMax) holder.firstElementChild.remove();
  if (isAtEnd && !visited) holder.scrollTop = holder.scrollHeight;
  say();
}

function showAnew() {
  fresh = [];
  holder.replaceChildren();
  show(visited ?? kept);
  holder.scrollTop = visited ? 0 : holder.scrollHeight;
}

// How far the filter looks: only at what this page holds.
function foundIn(messages) {
  if (filter === "" || messages.length === 0) return "";
  const range = `from ${count(messages[0].offset)} to ${count(messages.at(-1).offset)}`;
  return `${count(messages.filter(matches).length)} of the ${count(messages.length)} messages ${range} contain it; others are not searched. `;
}

function placeOf(messages) {
  if (messages.length === 0) return "There is no message from there on. ";
  return filter === "" ? `Messages ${count(messages[0].offset)} to ${count(messages.at(-1).offset)}. ` : "";
}

function say() {
  const refusal = mayRead ? "" : "This token may not read messages: it lacks the right “read”.";
  const messages = (visited ?? kept).filter((line) => line.offset !== null);
  const pace = isFast && !visited ? "They come too fast to read: each second the last ones are shown. " : "";
  const place = visited ? placeOf(messages) : messages.length === 0 ? "No message yet. " : "";
  const pause = isPaused && !visited ? "Paused; what comes is kept. " : "";
  byId("tail-state").classList.toggle("bad", problem !== "" || !mayRead);
  setText(byId("tail-state"), problem || refusal || foundIn(messages) + pace + place + pause);
}

// Shows the messages of another place.
async function visit(query) {
  problem = "";
  try {
    const { status, body } = await ask(`/v1/messages?${query}&limit=${firstMax}`, { seconds: 20 });
    if (status === 200) visited = body.split("\n").filter((line) => line !== "").map((line) => lineOf(JSON.parse(line)));
    else problem = `${body.message ?? status}${body.hint ? `; ${body.hint}` : ""}`;
  } catch {
    problem = "This member did not tell its messages.";
  }
  for (const name of ["earlier", "later", "newest"]) byId(`tail-${name}`).hidden = visited === null;
  if (problem === "") showAnew();
  else say();
}

function leave() {
  visited = null;
  problem = "";
  for (const name of ["earlier", "later", "newest"]) byId(`tail-${name}`).hidden = true;
  showAnew();
}

function visitEarlier() {
  const before = visited[0]?.offset ?? next ?? 0;
  visit(`from=${Math.max(firstKept, before - firstMax)}`);
}

function visitLater() {
  if (visited.length === 0) leave();
  else visit(`from=${visited.at(-1).offset + 1}`);
}

// The next status begins anew, whatever ended it.
async function startFollowing() {
  const mine = new AbortController();
  source = mine;
  try {
    const status = await follow(`/v1/messages?from=${next}&follow=true`, mine.signal, (line) => { if (line.offset !== undefined) take(line); });
    mayRead = status !== 403;
  } catch { /* this page has ended it, or the member is gone */ }
  if (source === mine) source = null;
}

function stop() {
  source?.abort();
  source = null;
}

async function look(status) {
  if (isLooking || status.next_offset <= next) return;
  isLooking = true;
  try {
    const from = Math.max(next, status.next_offset - glance);
    const { status: code, body } = await ask(`/v1/messages?from=${from}&limit=${glance}`);
    mayRead = code !== 403;
    if (code === 200) for (const line of body.split("\n")) if (line !== "") take(JSON.parse(line));
  } catch { /* the next status tries again, or says that this member is gone */ }
  isLooking = false;
}

function paceOf(status) {
  const now = performance.now();
  const perSecond = seen === null ? 0 : ((status.next_offset - seen.offset) * 1000) / Math.max(now - seen.at, 1);
  seen = { at: now, offset: status.next_offset };
  return perSecond;
}

export function onStatus(status) {
  firstKept = status.first_offset;
  const perSecond = paceOf(status);
  const isReset = next !== null && status.next_offset < next - 1_000_000;  // another log at the same address
  if (next === null || next < status.first_offset || isReset) {
    next = Math.max(status.first_offset, status.next_offset - firstMax);
    stop();
  }
  isFast = perSecond > (isFast ? slowPerSecond : fastPerSecond);
  if (isFast) {
    stop();
    look(status);
  } else if (source === null && !isLooking) {
    // Far behind after a fast stretch: the end is what counts.
    if (status.next_offset - next > firstMax) next = status.next_offset - firstMax;
    startFollowing();
  }
  say();
}

export const onGone = stop;

holder.addEventListener("scroll", () => { isAtEnd = holder.scrollHeight - holder.scrollTop - holder.clientHeight < 24; });
new ResizeObserver(() => { if (isAtEnd) holder.scrollTop = holder.scrollHeight; }).observe(holder);

byId("tail-filter").addEventListener("input", (event) => {
  filter = event.target.value.toLowerCase();
  showAnew();
});
byId("tail-go").addEventListener("submit", (event) => {
  event.preventDefault();
  const typed = byId("tail-place").value;
  if (typed.trim() === "") leave();
  else visit(queryOf(typed));
});
byId("tail-earlier").addEventListener("click", visitEarlier);
byId("tail-later").addEventListener("click", visitLater);
byId("tail-newest").addEventListener("click", leave);
byId("tail-pause").addEventListener("click", (event) => {
  isPaused = !isPaused;
  event.target.setAttribute("aria-pressed", String(isPaused));
  if (isPaused) say();
  else showAnew();
});
