// Requests to the member that served this page.
import { encodeName } from "./names.js";
import { Refusal, request } from "./request.js";
import { dropToken, tokenInPlaceOf, tokenToSend } from "./session.js";

// Works like request(), with the user's token. A request that gets a 401 has had no effect, so it is safe to retry once.
export async function ask(path, options) {
  let token = await tokenToSend();
  let answer = await request(path, options, token);
  const renewed = answer.status === 401 && await tokenInPlaceOf(token);
  if (renewed) {
    token = renewed;
    answer = await request(path, options, token);
  }
  if (answer.status === 401) dropToken(token, new Refusal(answer.status, answer.body).message);
  return answer;
}

// A template tag that percent-encodes the names in a path.
export const path = (texts, ...names) => String.raw(texts, ...names.map(encodeName));

// Omits empty parameters. URLSearchParams would write a space as +, which the member does not decode.
export function withQuery(start, query) {
  const pairs = Object.entries(query).filter(([, value]) => (value ?? "") !== "").map(([name, value]) => path`${name}=${value}`.replaceAll("%2C", ","));
  return pairs.length === 0 ? start : `${start}?${pairs.join("&")}`;
}

// Returns the body of a successful response, and throws an error for the user otherwise.
export async function call(method, target, content, extraHeaders) {
  // The browser would resolve such a segment, and so request another path.
  const [, dots] = target.split("?")[0].match(/\/(\.\.?)(?:\/|$)/) ?? [];
  if (dots) throw new Error(`A browser cannot request the name "${dots}". Use bellwetherctl for it.`);
  const isPlain = content?.constructor === Object;
  const { status, body } = await ask(target, { method, body: isPlain ? JSON.stringify(content) : content, seconds: 30, headers: extraHeaders }).catch(() => {
    throw new Error(`This member did not respond.${method === "GET" ? "" : " The change may have been made, so check before you retry."}`);
  });
  if (status !== 200) throw new Refusal(status, body);
  return body;
}

// What a view is about does not exist, or the token may not see it. The router then hides the view's content and buttons.
export class Absent extends Error {}

// Wraps the request for what a view is about.
export const orAbsent = (response) => response.catch((error) => {
  throw error.status === 404 || error.status === 403 ? new Absent(error.message) : error;
});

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
