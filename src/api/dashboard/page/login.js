// The login form of a secured cluster, and the button that logs out.
import { byId, setText } from "./dom.js";
import { currentToken, loginFailure, noteFailure, useToken } from "./session.js";
import { beginSignOn, getProvider } from "./sign_on.js";
import { visible } from "./words.js";

// This is undefined until the member has said whether it offers a provider, and null if it does not.
let provider;
let providerFailure = "";

async function learnProvider() {
  try {
    provider = await getProvider();
    providerFailure = "";
  } catch (error) {
    providerFailure = `Only a token works for now: ${error.message}`;
  }
}

// Shows the form after a 401, whose message is `why`. Returns the label of the provider, if there is one.
export async function askForLogin(why) {
  const form = byId("login");
  const isTokenRefused = currentToken() !== "";
  if (form.hidden || provider === undefined) await learnProvider();
  byId("sign-on").hidden = !provider;
  if (provider) setText(byId("sign-on"), `Log in with ${provider.label}`);
  if (form.hidden) {
    form.hidden = false;
    byId(provider ? "sign-on" : "login-token").focus();
  }
  setText(byId("login-answer"), visible(isTokenRefused ? `${why}` : loginFailure() || providerFailure));
  byId("account").hidden = true;
  return provider?.label;
}

export function onWelcome() {
  byId("login").hidden = true;
  byId("account").hidden = currentToken() === "";
  // The footer's links cannot send a token.
  document.querySelector("footer").hidden = currentToken() !== "";
}

byId("logout").addEventListener("click", () => {
  useToken("");
  location.reload();
});

byId("sign-on").addEventListener("click", () => {
  useToken("");
  beginSignOn(provider).catch((error) => noteFailure(`The login has failed: ${error.message}`));
});

byId("login").addEventListener("submit", (event) => {
  event.preventDefault();
  useToken(byId("login-token").value.trim());
  byId("login-token").value = "";
  setText(byId("login-answer"), loginFailure());
});
