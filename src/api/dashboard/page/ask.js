// Requests to the member that served this page.
import { headers } from "./login.js";

// Returns {status, body, text}; body is the parsed JSON, or the text. Throws when nobody answers in time.
export async function ask(path, { seconds = 3, ...options } = {}) {
  // The path is made relative, because a proxy may serve the page below a path of its own.
  const answer = await fetch(`.${path}`, { ...options, headers: { ...options.headers, ...headers() }, cache: "no-store",
    signal: AbortSignal.timeout(seconds * 1000) });
  const text = await answer.text();
  const isJson = (answer.headers.get("content-type") ?? "").startsWith("application/json");
  return { status: answer.status, body: isJson ? JSON.parse(text) : text, text };
}

// The member has responded with an error.
export class Refusal extends Error {
  constructor(status, body) {
    super(typeof body === "string" ? body || `status ${status}` : [body.message, body.hint].filter(Boolean).join("; "));
    this.status = status;
  }
}

// A template tag that percent-encodes the names in a path.
export const path = (texts, ...names) => String.raw(texts, ...names.map(encodeURIComponent));

// Omits empty parameters. URLSearchParams would write a space as +, which the member does not decode.
export function withQuery(start, query) {
  const pairs = Object.entries(query).filter(([, value]) => (value ?? "") !== "").map(([name, value]) => path`${name}=${value}`.replaceAll("%2C", ","));
  return pairs.length === 0 ? start : `${start}?${pairs.join("&")}`;
}

// Returns the body of a successful response, and throws an error for the user otherwise.
export async function call(method, target, content, extraHeaders) {
  const isPlain = content?.constructor === Object;
  const { status, body } = await ask(target, { method, body: isPlain ? JSON.stringify(content) : content, seconds: 30, headers: extraHeaders }).catch(() => {
    throw new Error(`This member did not respond.${method === "GET" ? "" : " The change may have been made, so check before you retry."}`);
  });
  if (status !== 200) throw new Refusal(status, body);
  return body;
}

let hasLeader = true;
export function onLeader(leader) { hasLeader = Boolean(leader); }
// Without a leader the page reads this member's own copy, because that is when people need to look.
export const ifLeaderless = () => (hasLeader ? null : true);

export const get = (start, query = {}) => call("GET", withQuery(start, query));
export const getLatest = (start, query) => get(start, { ...query, local: ifLeaderless() });

// Waits for that time, and then until the tab is visible, so that a forgotten tab costs the cluster nothing.
export async function pause(ms) {
  await new Promise((resolve) => { setTimeout(resolve, ms); });
  if (document.hidden) await new Promise((resolve) => { document.addEventListener("visibilitychange", resolve, { once: true }); });
}

// Prometheus' text as a map from `name` or `name{label="x"}` to its value.
export function readMetrics(text) {
  const values = new Map();
  for (const line of text.split("\n")) {
    const space = line.lastIndexOf(" ");
    if (space > 0 && line[0] !== "#") values.set(line.slice(0, space), Number(line.slice(space + 1)));
  }
  return values;
}
