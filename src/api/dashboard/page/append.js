// The box that appends a message: any member takes it.
import { ask } from "./ask.js";
import { byId } from "./dom.js";
import { count, duration } from "./words.js";

const form = byId("append"), text = byId("append-text"), answer = byId("append-answer");
const button = form.querySelector("button");

function say(level, words) {
  answer.className = level;
  answer.textContent = words;
}

async function send(message) {
  const began = performance.now();
  try {
    const { status, body } = await ask("/v1/messages", {
      method: "POST", body: message, headers: { "Content-Type": "application/octet-stream" }, seconds: 20 });
    if (status === 200) {
      say("good", `Stored ${body.offset === null ? "" : `at offset ${count(body.offset)} `}after ${duration(performance.now() - began)}.`);
      return true;
    }
    const fate = status === 504 ? "It may be stored" : "Not stored";
    say("bad", `${fate}: ${body.message ?? status} (${body.code ?? status})${body.hint ? `; ${body.hint}` : ""}`);
  } catch {
    say("bad", "No answer from this member: the message may be stored. Look for it before you send it again.");
  }
  return false;
}

form.addEventListener("submit", async (event) => {
  event.preventDefault();
  if (text.value === "" || button.disabled) return;
  button.disabled = true;
  say("", "Sending …");
  if (await send(text.value)) text.value = "";
  button.disabled = false;
  text.focus();
});
text.addEventListener("keydown", (event) => {
  if (event.key !== "Enter" || event.shiftKey || event.isComposing) return;
  event.preventDefault();
  form.requestSubmit();
});
