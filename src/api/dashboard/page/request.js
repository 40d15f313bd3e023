// One request to the member that served this page. The views use ask.js, which adds the user's token.

// Returns {status, body, text}; body is the parsed JSON, or the text. Throws when nobody answers in time.
export async function request(path, { seconds = 3, headers, ...options } = {}, token = "") {
  const authorization = token === "" ? {} : { Authorization: `Bearer ${token}` };
  // The path is made relative, because a proxy may serve the page below a path of its own.
  const answer = await fetch(`.${path}`, { ...options, headers: { ...headers, ...authorization }, cache: "no-store",
    signal: AbortSignal.timeout(seconds * 1000) });
  const text = await answer.text();
  const isJson = /^application\/(vnd\.schemaregistry\.v1\+)?json/.test(answer.headers.get("content-type") ?? "");
  return { status: answer.status, body: isJson ? JSON.parse(text) : text, text };
}

// The member has responded with an error.
export class Refusal extends Error {
  constructor(status, body) {
    super(typeof body === "string" ? body || `status ${status}` : [body.message, body.hint].filter(Boolean).join("; "));
    this.status = status;
  }
}
