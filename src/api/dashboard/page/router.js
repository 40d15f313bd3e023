// Shows the view that the address names, and keeps it fresh.
// A view is a function of {name, query, signal} that returns {content, refresh}. The signal aborts when the user leaves.
import { addressOf, currentRoute } from "./address.js";
import { Absent, pause } from "./ask.js";
import { byId, html, patch, setText, svg } from "./dom.js";
import { groupView, groupsView } from "./groups.js";
import { keyView, keysView } from "./keys.js";
import { mayAny, maySeeTopics } from "./permissions.js";
import { hostView, hostsView, serviceView, servicesView } from "./services.js";
import { topicView, topicsView } from "./topics.js";
import { transactionsView } from "./transactions.js";
import { visible } from "./words.js";

const refreshMsMin = 1000, refreshMsMax = 10_000;
// A view rests this many times as long as its refresh took, so a large or busy cluster gets fewer requests.
const restFactor = 10;

const sections = [
  { id: "", label: "Cluster", icon: "M7 2h4v4H7zM2 12h4v4H2zM12 12h4v4h-4zM8 6l-4 6M10 6l4 6M6 14h6" },
  { id: "topics", label: "Topics", all: topicsView, one: topicView, isOffered: maySeeTopics, icon: "M2 5l7-3 7 3-7 3zM2 9l7 3 7-3M2 13l7 3 7-3" },
  { id: "groups", label: "Groups", all: groupsView, one: groupView, isOffered: maySeeTopics, icon: "M2 9h14M6 9l4-5h6M6 9l4 5h6" },
  { id: "transactions", label: "Transactions", all: transactionsView, isOffered: maySeeTopics, icon: "M2 6h13l-3-3M16 12H3l3 3" },
  { id: "keys", label: "Keys", all: keysView, one: keyView, isOffered: () => mayAny("get"), icon: "M8 10a3.5 3.5 0 1 0 .01.01zl8-8M13 5l2.5 2.5" },
  { id: "services", label: "Services", all: servicesView, one: serviceView, icon: "M1 9h4l2-6 4 12 2-6h4" },
  // The services link to this section, because most clusters have no hosts.
  { id: "hosts", label: "Hosts", all: hostsView, one: hostView, isOffered: () => false },
];

const main = document.querySelector("main");
let shown = null;
const title = { mark: "", verdict: "", view: "" };

function showTitle(changes) {
  Object.assign(title, changes);
  document.title = `${title.mark}${title.view || title.verdict} – Bellwether`;
}

export const setVerdictTitle = (mark, verdict) => showTitle({ mark, verdict });

const unknownView = () => ({ content: [], refresh: async () => { throw new Error("There is no page at this address."); } });

async function keepFresh(view, signal, focusId) {
  for (let isFirst = true; !signal.aborted; isFirst = false) {
    const began = performance.now();
    const error = await view.refresh().then(() => null, (failure) => failure);
    if (signal.aborted) return;
    // Something new has the name now, so the view must keep nothing of the old one.
    if (!error && byId("view").classList.contains("is-absent")) return show();
    if (error instanceof Absent) byId("view").classList.add("is-absent");
    setText(byId("problem"), visible(error?.message ?? ""));
    // The keyboard returns to the control that led here, if this view has it too.
    if (isFirst && document.activeElement === main) byId(focusId)?.focus();
    byId("view").ariaBusy = "false";
    // Rates need a second sample, so the first rest is short.
    await pause(isFirst ? refreshMsMin : Math.min(Math.max(restFactor * (performance.now() - began), refreshMsMin), refreshMsMax));
  }
}

function clear() {
  shown?.abort();
  shown = null;
  for (const dialog of document.querySelectorAll("dialog")) dialog.remove();
  for (const id of ["view", "problem"]) byId(id).replaceChildren();
  byId("view").classList.remove("is-absent");
  byId("view").ariaBusy = "true";
}

function show() {
  const focusId = document.activeElement.id;
  clear();
  shown = new AbortController();
  const route = currentRoute();
  const section = sections.find(({ id }) => id === route.section);
  patch(byId("sections"), sections.filter(({ isOffered }) => isOffered?.() ?? true).map(({ id, label, icon }) =>
    html("a", { href: addressOf(id), "aria-current": id === route.section && "page" },
      svg("svg", { viewBox: "0 0 18 18", "aria-hidden": "true" }, svg("path", { d: icon })), label)));
  byId("overview").hidden = route.section !== "";
  showTitle({ view: route.section && (visible(route.name) || section?.label) });
  const view = (section?.[route.name === "" ? "all" : "one"] ?? unknownView)({ ...route, signal: shown.signal });
  patch(byId("view"), view.content);
  keepFresh(view, shown.signal, focusId);
}

export const isOpen = () => shown !== null;

export function openViews(overview) {
  sections[0].all = overview;
  show();
}

export function closeViews() {
  clear();
  byId("sections").replaceChildren();
  byId("overview").hidden = true;
}

byId("skip").addEventListener("click", () => main.focus());
addEventListener("hashchange", () => {
  if (!isOpen()) return;
  show();
  main.focus({ preventScroll: true });
  scrollTo(0, 0);
});
