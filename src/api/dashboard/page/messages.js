// The message browser of a topic. It shows one page, searches, or follows the end.
// Each of these three modes returns the function that refreshes it.
import { addressOf, go } from "./address.js";
import { html, patch } from "./dom.js";
import { choice, field, options, partitionChoices, valuesOf } from "./forms.js";
import { endOf, isDeleted, pageSize, readPage, searchStep } from "./message_pages.js";
import { messageTable } from "./message_table.js";
import { placeOf } from "./place.js";
import { bar, button, card, stack } from "./widgets.js";
import { plural } from "./words.js";

const followedMatchesMax = 1000;

const isSearch = ({ key, contains }) => Boolean(key || contains);

// New messages do not move the rows that the user is reading. They enable the buttons that lead to them.
function paging({ query, list, say, pageButton }) {
  let page = null, checkedEnd = null, hasArrivals = false;

  async function load(topic) {
    page = await readPage(topic, query);
    hasArrivals = false;
    list.clear();
    list.add(topic, query.from ? page.messages : page.messages.toReversed());
  }

  // The end also moves for an open or aborted transaction, so only a read tells whether there is more to show.
  async function checkArrivals(topic) {
    if (page.messages.length === 0 && !query.from) return load(topic);
    hasArrivals = (await readPage(topic, { partition: query.partition, start: `${page.next}` })).messages.length > 0;
    page.newer = hasArrivals && page.next;
  }

  return async (topic) => {
    const end = `${endOf(topic, query.partition)}`;
    if (page === null || (!list.isInUse() && page.messages.some((message) => isDeleted(topic, message)))) await load(topic);
    else if (!page.newer && end !== checkedEnd) await checkArrivals(topic);
    checkedEnd = end;
    const { messages, older, newer } = page;
    const shown = messages.length === 0 ? "There are no messages here." : `${plural(messages.length, "message")}, ${query.from ? "oldest" : "newest"} first.`;
    say(hasArrivals ? `${shown} Newer messages have arrived.` : shown, pageButton("Older", "before", older), pageButton("Newer", "start", newer),
      hasArrivals && button("Newest", () => go(addressOf("topics", topic.name, { partition: query.partition }))));
  };
}

// Messages have no index. A search therefore reads a large topic to its end only if the user asks for that.
function searching({ query, signal, list, say, pageButton }) {
  let position = query.start, found = 0, scanned = 0, end = null, searchedEnd = null, wantsAll = false, isRunning = false;

  function report(topic, problem = "") {
    const toggle = () => {
      wantsAll = !wantsAll;
      if (!isRunning) search(topic).catch((error) => { wantsAll = false; report(topic, error.message); });
      report(topic);
    };
    say(`${plural(found, "matching message")} among ${plural(scanned, "message")}${end === "caught-up" ? ", up to the end" : " so far"}. ${problem}`,
      end === "scan-limit" ? button(wantsAll ? "Stop" : "Search the rest", toggle) : pageButton("Newer", "start", end === "limit" && position));
  }

  async function search(topic) {
    do {
      isRunning = true;
      const step = await searchStep(topic, query, position, pageSize - found).finally(() => { isRunning = false; });
      ({ next: position, end } = step);
      found += step.messages.length;
      scanned += step.scanned;
      list.add(topic, step.messages);
      report(topic);
    } while (wantsAll && end === "scan-limit" && !signal.aborted);
  }

  // A search that has reached the end goes on when messages arrive, so that "up to the end" stays true.
  return async (topic) => {
    const topicEnd = endOf(topic, query.partition);
    if (end !== null && (end !== "caught-up" || `${topicEnd}` === searchedEnd)) return;
    // The topic may have gained partitions.
    if (end !== null) position = topicEnd.map((_, i) => position[i] ?? 0);
    await search(topic);
    searchedEnd = `${topicEnd}`;
  };
}

// Following fetches the newest page at each refresh. Unlike a stream, that costs the same however busy the topic is.
function following({ query, list, say }) {
  let position = null, messages = [], isDrawn = true;
  return async (topic) => {
    const end = endOf(topic, query.partition);
    if (`${end}` !== `${position}`) {
      if (isSearch(query)) {
        const step = await searchStep(topic, query, position?.length === end.length ? position : end, followedMatchesMax);
        [messages, position] = [[...messages, ...step.messages].slice(-pageSize), step.next];
      } else {
        [messages, position] = [(await readPage(topic, { partition: query.partition })).messages, end];
      }
      isDrawn = false;
    }
    if (list.isInUse()) return say("Paused while you look at a message.");
    say(isSearch(query) ? "Following new messages that match." : `Following the newest ${pageSize} messages.`);
    if (isDrawn) return;
    list.clear();
    list.add(topic, [...messages].reverse());
    isDrawn = true;
  };
}

// A clock time goes into the address with its date and zone, so that it means the same to a colleague elsewhere.
function typedQuery(form) {
  const typed = valuesOf(form), { offset, since } = placeOf(typed.from);
  return { ...typed, from: offset ?? since };
}

export function messagesTab({ name, query, signal }) {
  const { partition, from, key, contains, follow } = query;
  const show = (next) => go(addressOf("topics", name, next));
  const form = html("form", { class: "bar", onsubmit(event) { event.preventDefault(); show(typedQuery(form)); } },
    choice("Partition", "partition", []),
    field("From offset or append time", "from", { id: "from", value: from, placeholder: "earliest, 1000, 10:30, 2h" }),
    field("Key", "key", { id: "key", value: key, placeholder: "any" }),
    field("Value or header contains", "contains", { id: "contains", value: contains, placeholder: "anything" }),
    html("button", { id: "show" }, "Show"),
    button("Follow", () => show({ ...valuesOf(form), from: null, follow: follow ? null : true }), { id: "follow", "aria-pressed": `${Boolean(follow)}` }));
  const list = messageTable(query.open), state = bar();
  const say = (text, ...buttons) => patch(state, html("p", { id: "messages-state", class: "legend", role: "status" }, text), buttons);
  const pageButton = (label, cursor, position) => button(label, () => show({ partition, from, key, contains, [cursor]: position }), { id: `page-${cursor}`, disabled: !position });
  let topicId = null, refreshList = null;
  function refresh(topic) {
    // A topic that was deleted and created again has none of the listed messages.
    if (topic.id !== topicId) {
      list.clear();
      [topicId, refreshList] = [topic.id, (follow ? following : isSearch(query) ? searching : paging)({ query, signal, list, say, pageButton })];
    }
    patch(form.elements.partition, options(partitionChoices(topic.partitions, "All"), partition));
    return refreshList(topic);
  }
  return { refresh, content: card(stack(form, state), list.element) };
}
