// The services, the locks and the keys of the store, as this member has them. Asks for them only when the store has changed.
import { ask } from "./ask.js";
import { byId, html, setText } from "./dom.js";
import { count, visible } from "./words.js";

const shownMax = 50, valueMax = 2000;
let seen = null;   // the revision of the store that is shown
let prefix = "";   // of the keys that are listed

const inPath = (key) => key.split("/").map(encodeURIComponent).join("/");
const more = (total) => (total > shownMax ? [html("tr", {}, html("td", { colspan: 3 }, `… and ${count(total - shownMax)} more`))] : []);

const serviceRow = ({ name, id, address, health, problems }) => html("tr", {},
  html("th", { scope: "row", title: visible(id) }, visible(name)),
  html("td", { class: "address" }, visible(address)),
  html("td", { class: "address" }, html("span", { class: health === "passing" ? "" : "wrong" }, health),
    ...problems.map((problem) => html("div", { class: "quiet" }, visible(problem)))));

const lockRow = ({ key, value, name }) => html("tr", {},
  html("th", { scope: "row" }, visible(key)),
  html("td", { class: "address" }, "locked by ", visible(value || name || "somebody")));

async function showValue(key) {
  const { status, body } = await ask(`/v1/kv/${inPath(key)}?raw&stale`);
  const text = typeof body === "string" ? body : JSON.stringify(body);
  const left = text.length - valueMax;
  setText(byId("key-value"), status === 200 ? `${visible(text.slice(0, valueMax))}${left > 0 ? `… ${count(left)} more characters` : ""}` : `There is no key ${visible(key)} any more.`);
}

const button = (words, act) => {
  const element = html("button", { type: "button" }, words);
  element.addEventListener("click", act);
  return element;
};

async function open(next) {
  prefix = next;
  setText(byId("key-value"), "");
  await showKeys();
}

// A name that ends with a slash stands for all keys that begin with it.
async function showKeys() {
  const { status, body } = await ask(`/v1/kv/${inPath(prefix)}?keys&stale&separator=/`);
  const names = status === 200 ? body : [];
  const parts = prefix.split("/").slice(0, -1);
  const steps = parts.map((part, i) => button(`${visible(part)}/`, () => open(`${parts.slice(0, i + 1).join("/")}/`)));
  byId("keys-path").replaceChildren(...(prefix === "" ? [] : [button("all keys", () => open("")), ...steps]));
  const items = names.slice(0, shownMax).map((name) => html("li", {},
    button(visible(name.slice(prefix.length)) || visible(name), () => (name.endsWith("/") ? open(name) : showValue(name)))));
  const left = names.length - shownMax;
  const isRefused = status === 403;
  const rest = isRefused ? "This token may not list these keys." : left > 0 ? `… and ${count(left)} more` : "";
  byId("keys").replaceChildren(...items, ...(rest === "" ? [] : [html("li", {}, rest)]));
  return isRefused ? 1 : names.length;
}

export async function onRevision(revision) {
  if (revision === undefined || revision === seen) return;
  const [services, locks] = await Promise.all(["services", "locks"].map((what) => ask(`/v1/${what}?stale&limit=${shownMax}`)));
  if (services.status !== 200 || locks.status !== 200) return;
  byId("services").replaceChildren(...services.body.services.map(serviceRow), ...more(services.body.count));
  byId("locks").replaceChildren(...locks.body.locks.map(lockRow), ...more(locks.body.count));
  const keys = await showKeys();
  byId("store").hidden = services.body.count + locks.body.count + keys === 0 && prefix === "";
  seen = revision;
}
