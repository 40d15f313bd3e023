// The user's token, which stays in this tab. It is either typed in, or an ID token that the page refreshes (LI15).
import { Refusal, request } from "./request.js";

const storageKey = "bellwether-session";
const refreshAtShare = 0.8;
const lifetimeMsMin = 1000;
const retryMs = 5000;
// The member waits up to 10 s for the provider's tokens, and then up to 5 s for a new key.
const exchangeSeconds = 20;

// A typed token has only `token`. A provider's also has `refreshToken` (maybe empty), `refreshAt` and `expiresAt`.
// `failure` says why the last login or refresh has failed. Each change replaces the whole object.
let session = checked(JSON.parse(sessionStorage.getItem(storageKey)) ?? { token: "" });
let refreshInFlight = null;

// The browser refuses to send a header with such a character, which would look like an outage.
function checked(next) {
  const [wrong] = next.token.match(/[^ -~]/u) ?? [];
  if (wrong === undefined) return next;
  const code = wrong.codePointAt(0).toString(16).toUpperCase().padStart(4, "0");
  return { token: "", failure: `The token is malformed: it has the character U+${code}. Copy it again, without quotes.` };
}

function store(next) {
  session = checked(next);
  sessionStorage.setItem(storageKey, JSON.stringify(session));
}

export const currentToken = () => session.token;
export const useToken = (token) => store({ token });
export const loginFailure = () => session.failure ?? "";

// A login that fails does not end the one that the tab already has.
export function noteFailure(failure) {
  if (session.token === "") store({ token: "", failure });
}

// The lifetime counts from the token's arrival, so the browser's clock need not agree with the provider's.
function sessionOf(idToken, refreshToken) {
  const now = Date.now();
  const { exp, iat = now / 1000 } = JSON.parse(atob(idToken.split(".")[1].replaceAll("-", "+").replaceAll("_", "/")));
  const lifetimeMs = Math.max((exp - iat) * 1000 || 0, lifetimeMsMin);
  return { token: idToken, refreshToken, refreshAt: now + refreshAtShare * lifetimeMs, expiresAt: now + lifetimeMs };
}

// Returns a new session. A provider that sends no new refresh token keeps the former one valid (RFC 6749, section 6).
async function exchange(fields) {
  const options = { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify(fields), seconds: exchangeSeconds };
  const { status, body } = await request("/v1/login", options).catch(() => { throw new Error("this member did not respond"); });
  if (status !== 200) throw new Refusal(status, body);
  return sessionOf(body.id_token, body.refresh_token || fields.refresh_token || "");
}

export const logInWithCode = async (fields) => store(await exchange(fields));

const isFinal = (error) => error instanceof Refusal && error.status < 500 && error.status !== 429;

// Concurrent requests share one refresh, because a provider may accept each refresh token only once.
function refresh() {
  const { refreshToken } = session;
  const afterFailure = (error) => ({ ...session, refreshToken: isFinal(error) ? "" : refreshToken, refreshAt: Date.now() + retryMs,
    failure: `The login could not be renewed: ${error.message}` });
  refreshInFlight ??= exchange({ refresh_token: refreshToken }).catch(afterFailure).then((next) => {
    refreshInFlight = null;
    // The user may have logged out or typed a token meanwhile.
    if (session.refreshToken === refreshToken) store(next);
  });
  return refreshInFlight;
}

// Returns the token for the next request. Requests drive the refreshes, so a hidden tab keeps no login alive.
export async function tokenToSend() {
  if (session.refreshToken && Date.now() >= session.refreshAt) {
    const refreshed = refresh();
    // A provider that hangs must not hold up requests whose token is still valid, nor each poll during an outage.
    if (Date.now() >= session.expiresAt && !session.failure) await refreshed;
  }
  return session.token;
}

// Returns another token to retry a request with after a 401, or "" if there is none.
export async function tokenInPlaceOf(refused) {
  if (refused === session.token && session.refreshToken && !session.failure) await refresh();
  return refused === session.token ? "" : session.token;
}

// Stops sending a provider's token that the member refuses. Only refreshes that an outage has interrupted go on.
export function dropToken(refused, why) {
  if (refused !== session.token || session.expiresAt === undefined) return;
  store(session.failure ? { ...session, token: "" } : { token: "", failure: why });
}
