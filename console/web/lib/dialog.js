// Modal dialogs and their form fields.

import { ApiError, command } from "./api.js";
import { fill, h } from "./dom.js";
import { button, errorBox, toast } from "./widgets.js";

/** @import {Params} from "./api.js" */
/** @import {Attributes, Content} from "./dom.js" */

/**
 * Escape and the Close button close it, and the focus then returns to where it was.
 * @param {string} title
 * @param {Content} content
 * @param {string} kind CSS classes
 */
export function openDialog(title, content, kind = "") {
  const dialog = h("dialog", { class: kind, "aria-label": title });
  dialog.onclose = () => dialog.remove();
  const close = h(
    "button",
    { type: "button", class: "close", "aria-label": "Close", onclick: () => dialog.close() },
    "×",
  );
  fill(dialog, h("h2", {}, title), content, close);
  document.body.append(dialog);
  dialog.showModal();
  return dialog;
}

/**
 * @param {string} label
 * @param {Node} control
 * @param {string} hint
 */
export function field(label, control, hint = "") {
  return h(
    "div",
    { class: "field" },
    h("label", {}, h("span", {}, label), control),
    hint && h("small", {}, hint),
  );
}

/** @param {Content[]} fields */
export function fieldRow(...fields) {
  return h("div", { class: "field-row" }, ...fields);
}

/** @param {Attributes} attributes */
export function input(attributes = {}) {
  return h("input", { autocomplete: "off", spellcheck: "false", ...attributes });
}

/**
 * An input of type "number" would silently turn "0,1" into 1.
 * @param {Attributes} attributes
 */
export function integerInput(attributes) {
  return input({ inputmode: "numeric", pattern: "\\d+", title: "A whole number", ...attributes });
}

/**
 * @param {Record<string, string>} labels by value
 * @param {string} [selected]
 */
export function select(labels, selected) {
  const options = Object.entries(labels).map(([value, label]) =>
    h("option", { value, selected: value === selected }, label),
  );
  return h("select", {}, options);
}

/**
 * @param {string} label
 * @param {HTMLInputElement} box
 */
export function checkbox(label, box) {
  return h("label", { class: "check" }, box, label);
}

/**
 * An error in a form's input.
 * @param {string} message
 */
export function invalid(message) {
  return new ApiError(400, { tried: "use the input", came_back: message });
}

/**
 * Calls `run` on submit, one call at a time, and shows its error in `errors`.
 * @param {HTMLFormElement} form
 * @param {HTMLElement} errors
 * @param {(event: SubmitEvent) => Promise<unknown>} run
 */
export function onSubmit(form, errors, run) {
  form.onsubmit = async (event) => {
    event.preventDefault();
    if (form.ariaBusy) return;
    form.ariaBusy = "true";
    fill(errors);
    try {
      await run(event);
    } catch (error) {
      fill(errors, errorBox(error));
    }
    form.ariaBusy = null;
  };
}

/**
 * @typedef {object} FormOptions
 * @property {string} title
 * @property {Content} content
 * @property {string} submit the label of the button
 * @property {(event: SubmitEvent) => Promise<unknown>} run closes the dialog, unless it throws or returns false
 * @property {boolean} [danger]
 * @property {boolean} [wide]
 */

/** @param {FormOptions} options */
export function formDialog({ title, content, submit, run, danger = false, wide = false }) {
  const errors = h("div");
  const submitButton = h("button", { class: danger ? "danger filled" : "primary" }, submit);
  const footer = h(
    "footer",
    {},
    button("Cancel", () => dialog.close()),
    submitButton,
  );
  const form = h("form", { class: "stack" }, content, errors, footer);
  onSubmit(form, errors, async (event) => {
    if ((await run(event)) !== false) dialog.close();
  });
  const dialog = openDialog(title, form, wide ? "wide" : "");
  return { form, submitButton };
}

/**
 * Runs a command that changes the cluster, and reports it with the command's warnings.
 * @param {string} name
 * @param {Params} options
 * @param {string} done
 */
export async function change(name, options, done) {
  const { notes } = await command(name, options);
  toast(
    done,
    ...notes.filter((note) => note.startsWith("warning") || note.includes("does not enforce")),
  );
}

/**
 * Asks before a destructive action. With `typed`, the user must type that text.
 * @param {{title: string, text: string, submit: string, typed?: string, run: () => Promise<unknown>}} options
 */
export function confirmDialog({ title, text, submit, typed, run }) {
  const confirmation = input();
  const content = [
    h("p", {}, text),
    typed !== undefined && field(`Type ${typed} to confirm`, confirmation),
  ];
  const { submitButton } = formDialog({ title, content, submit, run, danger: true });
  confirmation.oninput = () => (submitButton.disabled = confirmation.value !== typed);
  submitButton.disabled = typed !== undefined;
}
