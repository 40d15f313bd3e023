// Fields and dialogs. The page changes the cluster only from a dialog.
import { go } from "./address.js";
import { byId, html, setText } from "./dom.js";
import { bar, button } from "./widgets.js";
import { visible } from "./words.js";

const noticeMs = 10_000;
let noticeTimer;

const labelled = (label, control) => html("label", { class: "field" }, html("span", {}, label), control);

export const field = (label, name, attributes = {}) => labelled(label, html("input", { name, autocomplete: "off", autocapitalize: "off", spellcheck: "false", ...attributes }));
export const textField = (label, name, rows, text = "") => labelled(label, html("textarea", { name, rows, autocapitalize: "off", spellcheck: "false" }, text));
export const checkbox = (label, name, attributes = {}) => html("label", {}, html("input", { name, type: "checkbox", ...attributes }), label);
// The choices are pairs of a value and its label.
export const options = (choices, chosen) => choices.map(([value, text]) => html("option", { value, selected: value === chosen }, text));
export const choice = (label, name, choices, chosen, attributes = {}) => labelled(label, html("select", { name, ...attributes }, options(choices, chosen)));
export const partitionChoices = (partitions, none) => [["", none], ...Array.from({ length: partitions }, (_, i) => [`${i}`, `${i}`])];
export const valuesOf = (form) => Object.fromEntries([...form.elements].filter(({ name }) => name)
  .map(({ name, type, checked, value }) => [name, type === "checkbox" ? checked : value]));

function notify(text) {
  setText(byId("notice"), visible(text));
  clearTimeout(noticeTimer);
  noticeTimer = setTimeout(() => setText(byId("notice"), ""), noticeMs);
}

// Opens a dialog. `act` gets the values of its fields and returns a notice, which closes the dialog. If `act` throws or returns
// nothing, the dialog stays open with what was typed. The promise resolves to the notice, or to "" if the user cancels.
// The user may cancel or go elsewhere while `act` waits for the member. So `act` navigates and opens a further dialog only with
// its second argument, {go, openDialog}, which does nothing then.
// Cancel is the first button, so that it has the focus in a dialog without fields and a stray Enter destroys nothing.
export function openDialog({ title, content, action, destroys = false, act }) {
  const problem = html("output", { role: "alert" });
  const form = html("form", { class: "stack", onsubmit }, html("h2", {}, visible(title)), content, problem,
    bar(button("Cancel", () => dialog.close()), html("button", { class: destroys ? "danger" : "primary" }, action)));
  const dialog = html("dialog", { "aria-label": visible(title) }, form);
  // The router removes the dialog, but only a moment after the address has changed.
  const view = location.hash.split("?")[0];
  const ifStillHere = (step) => (target) => (dialog.isConnected && location.hash.split("?")[0] === view ? step(target) : undefined);

  async function onsubmit(event) {
    event.preventDefault();
    if (form.ariaBusy) return;
    form.ariaBusy = "true";
    setText(problem, "");
    try {
      // A write could create again what was deleted while the dialog was open.
      if (byId("view").classList.contains("is-absent")) throw new Error(`Nothing was changed: ${byId("problem").textContent}`);
      const notice = await act(valuesOf(form), { go: ifStillHere(go), openDialog: ifStillHere(openDialog) });
      if (!notice) return;
      dialog.close(notice);
      notify(notice);
    } catch (error) {
      if (dialog.checkVisibility()) setText(problem, visible(error.message));
      else notify(error.message);
    } finally {
      form.ariaBusy = null;
    }
  }

  setText(byId("notice"), "");
  document.body.append(dialog);
  dialog.showModal();
  return new Promise((resolve) => {
    dialog.onclose = () => {
      dialog.remove();
      resolve(dialog.returnValue);
    };
  });
}
