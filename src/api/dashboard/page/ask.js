// Questions to the member that served this page.
import { headers } from "./login.js";

// {status, body}; body is the parsed JSON, or the text. Throws when nobody answers in time.
export async function ask(path, { seconds = 3, ...options } = {}) {
  const answer = await fetch(path, { ...options, headers: { ...options.headers, ...headers() }, cache: "no-store",
    signal: AbortSignal.timeout(seconds * 1000) });
  const text = await answer.text();
  const isJson = (answer.headers.get("content-type") ?? "").startsWith("application/json");
  return { status: answer.status, body: isJson ? JSON.parse(text) : text };
}

// Calls `take` with each object of an answer that has one in each line, as they come, and returns the status when it is over.
export async function follow(path, signal, take) {
  const answer = await fetch(path, { headers: headers(), cache: "no-store", signal });
  if (!answer.ok) return answer.status;
  let rest = "";
  for (const reader = answer.body.pipeThrough(new TextDecoderStream()).getReader(); ;) {
    const { done, value } = await reader.read();
    if (done) return answer.status;
    const lines = (rest + value).split("\n");
    rest = lines.pop();
    for (const line of lines) if (line !== "") take(JSON.parse(line));
  }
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
