import { change, confirmDialog, field, formDialog, input } from "../lib/dialog.js";
import { count, dateTime } from "../lib/format.js";
import { filterBox, pagedList, table, toolbar } from "../lib/table.js";
import { href } from "../lib/view.js";
import { badge, emptyState, pageHeader, rowButton } from "../lib/widgets.js";

/** @import {Page} from "../lib/api.js" */
/**
 * @typedef {object} DeletedTopic
 * @property {string} name
 * @property {string} id
 * @property {number} partitions
 * @property {number} lost_partitions
 * @property {string} deleted_ms
 * @property {string} kept_until_ms
 */

/** @param {DeletedTopic} topic */
function replaceDialog({ name, id }) {
  confirmDialog({
    title: `Undelete ${name}`,
    text: "If clients have created this internal topic again, that one is deleted.",
    typed: name,
    submit: "Undelete",
    async run() {
      const options = { topic: name, "--id": id, "--replace": true };
      await change("topic undelete", options, `Undeleted topic ${name}`);
      location.hash = href(["topics", name]);
    },
  });
}

/** @param {DeletedTopic} topic */
function undeleteDialog({ name, id }) {
  const newName = input({ required: true, value: name });
  formDialog({
    title: `Undelete ${name}`,
    submit: "Undelete",
    content: field("Name", newName, "Choose a new one if another topic has taken the old one."),
    async run() {
      const options = { topic: name, "--id": id, "--as": newName.value };
      await change("topic undelete", options, `Undeleted topic ${newName.value}`);
      location.hash = href(["topics", newName.value]);
    },
  });
}

/** @param {import("../lib/view.js").View} view */
export function deletedTopicsPage(view) {
  /** @param {DeletedTopic} topic */
  const purge = ({ name, id }) =>
    confirmDialog({
      title: "Purge topic",
      text: "This removes the deleted topic's records. It cannot be undone.",
      typed: name,
      submit: "Purge topic",
      async run() {
        await change("topic purge", { topics: name, "--id": id }, `Purged topic ${name}`);
        list.refresh();
      },
    });
  /** @param {DeletedTopic} topic */
  const actions = (topic) => [
    rowButton("Undelete", topic.name, () =>
      view.internalTopics.includes(topic.name) ? replaceDialog(topic) : undeleteDialog(topic),
    ),
    rowButton("Purge", topic.name, () => purge(topic)),
  ];
  /** @param {DeletedTopic} topic */
  const copies = ({ lost_partitions }) =>
    lost_partitions > 0
      ? badge(`${count(lost_partitions)} lost`, "bad")
      : badge("complete", "good");
  /** @type {import("../lib/view.js").Live} */
  const list = pagedList(view, {
    call: "deleted-topics",
    table: (/** @type {Page<DeletedTopic>} */ { rows }) =>
      table(rows, [
        ["Name", ({ name }) => name, "name"],
        ["Partitions", ({ partitions }) => count(partitions), "number"],
        ["Copies", copies],
        ["Deleted", (topic) => dateTime(topic.deleted_ms)],
        ["Kept until", (topic) => dateTime(topic.kept_until_ms)],
        view.canWrite && ["", actions, "row-actions"],
      ]),
    empty: () => emptyState("No deleted topics", "They stay here for their grace period."),
  });
  return [
    pageHeader("Deleted topics"),
    toolbar(filterBox(view, "Filter deleted topics", list.refresh)),
    list.node,
  ];
}
