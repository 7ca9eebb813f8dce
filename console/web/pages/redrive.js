// Sends a share group's dead letters again, after a preview of the same input.

import { command } from "../lib/api.js";
import { field, fieldRow, formDialog, input, integerInput } from "../lib/dialog.js";
import { fill, h } from "../lib/dom.js";
import { plural } from "../lib/format.js";
import { muted, notice } from "../lib/widgets.js";

/**
 * @typedef {object} Report
 * @property {string} dead_letter_topic
 * @property {boolean} executed
 * @property {boolean} unfinished
 * @property {{topic: string, records: number}[]} redriven
 * @property {number} missing
 * @property {number} unknown_origin
 * @property {number} refused
 * @property {string} first_refusal
 */

/** @param {Report} report */
function reportLines({
  dead_letter_topic,
  executed,
  unfinished,
  redriven,
  missing,
  unknown_origin,
  refused,
  first_refusal,
}) {
  const [send, skip] = executed ? ["Sent", "Skipped"] : ["Would send", "Would skip"];
  return [
    redriven.map(({ topic, records }) =>
      notice(
        `${send} ${plural(records, "record")} from ${dead_letter_topic} to ${topic}.`,
        executed ? "good" : "plain",
      ),
    ),
    redriven.length === 0 &&
      notice(`Found no dead letters to send in ${dead_letter_topic}.`, "plain"),
    missing > 0 &&
      notice(`${skip} ${plural(missing, "dead letter")} without a copy, whose original is gone.`),
    unknown_origin > 0 &&
      notice(
        `${skip} ${plural(unknown_origin, "dead letter")} from a topic that the group does not consume.`,
      ),
    refused > 0 &&
      notice(
        `Skipped ${plural(refused, "dead letter")} that the target refused, first ${first_refusal}`,
      ),
    unfinished &&
      notice("This run stops before the end of the topic. The next one continues there."),
  ];
}

/**
 * @param {import("../lib/view.js").View} view
 * @param {string} group
 */
export function redriveDialog(view, group) {
  const from = input({ placeholder: "The group's" });
  const to = input({ placeholder: "The original" });
  const count = integerInput({ placeholder: "10000" });
  const report = h("div", { class: "stack", role: "status" });
  let edits = 0;
  const { form, submitButton } = formDialog({
    title: `Redrive dead letters of ${group}`,
    submit: "Redrive",
    danger: true,
    content: [
      muted("Every group that reads the target topic receives the records again."),
      fieldRow(field("Dead letter topic", from), field("Target topic", to)),
      fieldRow(field("At most", count), h("button", { class: "primary" }, "Preview")),
      report,
    ],
    async run({ submitter }) {
      const [execute, editsBefore] = [submitter === submitButton, edits];
      const { result } = await command("share redrive", {
        group,
        "--from": from.value || null,
        "--to-topic": to.value || null,
        "--count": count.value || null,
        "--execute": execute,
      });
      if (execute || edits === editsBefore) fill(report, reportLines(result));
      const hasWork = result.unfinished || (!execute && result.redriven.length > 0);
      submitButton.disabled = !view.canWrite || edits !== editsBefore || !hasWork;
      return false;
    },
  });
  submitButton.disabled = true;
  form.oninput = () => {
    edits++;
    fill(report);
    submitButton.disabled = true;
  };
}
