// Who looks: a closed node wants a token with each question. The token stays in this tab.
import { byId, setText } from "./dom.js";

const place = "bellwether-token";
let token = sessionStorage.getItem(place) ?? "";

export const headers = () => (token === "" ? {} : { Authorization: `Bearer ${token}` });

// The node has said 401, and why.
export function askForToken(why) {
  const form = byId("login");
  if (form.hidden) {
    form.hidden = false;
    byId("login-token").focus();
  }
  setText(byId("login-answer"), token === "" ? "" : `${why}`);
  byId("account").hidden = true;
}

export function onWelcome() {
  byId("login").hidden = true;
  byId("account").hidden = token === "";
  // The footer's links cannot send a token.
  document.querySelector("footer").hidden = token !== "";
}

byId("logout").addEventListener("click", () => {
  sessionStorage.removeItem(place);
  location.reload();
});

byId("login").addEventListener("submit", (event) => {
  event.preventDefault();
  token = byId("login-token").value.trim();
  byId("login-token").value = "";
  sessionStorage.setItem(place, token);
  setText(byId("login-answer"), "");
});
