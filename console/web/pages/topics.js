import { change, field, fieldRow, formDialog, input } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { count, size } from "../lib/format.js";
import { filterBox, pagedList, queryToggle, table, toolbar } from "../lib/table.js";
import { href } from "../lib/view.js";
import { badge, button, emptyState, link, pageHeader } from "../lib/widgets.js";

/** @import {Page} from "../lib/api.js" */
/** @import {Amount} from "../lib/format.js" */
/**
 * @typedef {object} Topic
 * @property {string} name
 * @property {boolean} internal
 * @property {number} partitions
 * @property {number} replication_factor
 * @property {number} under_replicated
 * @property {number} leaderless
 * @property {Amount} records
 * @property {Amount} bytes
 */

const TOPICS_POLL_MS = 5000;

/** @param {Topic} topic */
export function topicHealth({ leaderless, under_replicated }) {
  if (leaderless > 0) return badge(`${count(leaderless)} without a leader`, "bad");
  return under_replicated > 0
    ? badge(`${count(under_replicated)} under-replicated`, "warn")
    : badge("in sync", "good");
}

function createTopicDialog() {
  const name = input({ required: true, maxlength: 249 });
  const partitions = input({ type: "number", min: 1, placeholder: "Cluster default" });
  const replicas = input({ type: "number", min: 1, placeholder: "Cluster default" });
  const configs = h("textarea", {
    rows: 3,
    spellcheck: "false",
    placeholder: "retention.ms=86400000\ncleanup.policy=compact",
  });
  formDialog({
    title: "Create topic",
    submit: "Create",
    content: [
      field("Name", name),
      fieldRow(field("Partitions", partitions), field("Replication factor", replicas)),
      field("Settings", configs, "Optional. One key=value on each line."),
    ],
    async run() {
      const options = {
        names: name.value,
        "--partitions": partitions.value || null,
        "--replicas": replicas.value || null,
        "--config": configs.value
          .split("\n")
          .map((line) => line.trim())
          .filter(Boolean),
      };
      await change("topic create", options, `Created topic ${name.value}`);
      location.hash = href(["topics", name.value, "partitions"]);
    },
  });
}

/** @param {import("../lib/view.js").View} view */
export function topicsPage(view) {
  const list = pagedList(view, {
    call: "topics",
    slowFlag: "sizes",
    interval: TOPICS_POLL_MS,
    table: (/** @type {Page<Topic>} */ { rows }) =>
      table(rows, [
        [
          "Name",
          ({ name, internal }) =>
            h(
              "span",
              { class: "spaced" },
              link(href(["topics", name]), name),
              internal && badge("internal"),
            ),
          "name",
        ],
        ["Health", topicHealth],
        ["Partitions", ({ partitions }) => count(partitions), "number"],
        ["Replicas", (topic) => topic.replication_factor, "number"],
        ["Records", ({ records }) => count(records), "number"],
        ["Size", ({ bytes }) => size(bytes), "number"],
      ]),
    empty: () =>
      view.get("unhealthy")
        ? emptyState("All topics are in sync")
        : emptyState("No topics", "Topics that you may describe appear here."),
  });
  return [
    pageHeader("Topics", {
      actions: view.canWrite && button("Create topic", createTopicDialog, "primary"),
    }),
    toolbar(
      filterBox(view, "Filter topics", list.refresh),
      queryToggle(view, ["internal", "true"], "Show internal", list.refresh),
      queryToggle(view, ["unhealthy", "true"], "Only unhealthy", list.refresh),
      queryToggle(view, ["sort", "partitions"], "Most partitions first", list.refresh),
    ),
    list.node,
  ];
}
