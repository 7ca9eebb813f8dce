import { configList } from "../lib/config_table.js";
import { change, confirmDialog, field, formDialog, input } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { capitalize, plural } from "../lib/format.js";
import { href } from "../lib/view.js";
import { button, link, muted, pageHeader, rowButton, tabs } from "../lib/widgets.js";
import { groupList } from "./groups.js";
import { messagesTab } from "./messages.js";
import { partitionsTab } from "./partitions.js";
import { produceDialog } from "./produce.js";
import { topicHealth } from "./topics.js";

/** @import {Setting} from "../lib/config_table.js" */
/** @import {View} from "../lib/view.js" */
/** @import {Topic} from "./topics.js" */

/**
 * @param {View} view
 * @param {string} topic
 */
function configTab(view, topic) {
  /** @param {Setting} setting */
  const edit = (setting) => {
    const value = input({ value: setting.value });
    formDialog({
      title: setting.key,
      submit: "Save",
      content: [
        h("p", {}, setting.documentation),
        field("Value", value, `Allowed: ${setting.allowed}`),
      ],
      async run() {
        await change(
          "topic alter",
          { topics: topic, "--config": `${setting.key}=${value.value}` },
          `Changed ${setting.key}`,
        );
        list.refresh();
      },
    });
    value.select();
  };
  /** @param {Setting} setting */
  const reset = ({ key }) =>
    confirmDialog({
      title: `Reset ${key}`,
      text: "The topic then uses the cluster's default. A shorter retention deletes records.",
      submit: "Reset",
      async run() {
        await change("topic alter", { topics: topic, "--unset": key }, `Reset ${key}`);
        list.refresh();
      },
    });
  /** @param {Setting} setting */
  const actions = (setting) => [
    setting.source === "topic" && rowButton("Reset", setting.key, () => reset(setting)),
    rowButton("Edit", setting.key, () => edit(setting)),
  ];
  const list = configList(view, { "--topic": topic }, view.canWrite ? actions : undefined);
  return list.nodes;
}

/** @param {string} topic */
function deleteTopicDialog(topic) {
  confirmDialog({
    title: "Delete topic",
    text: "This deletes the topic and all its records. It cannot be undone.",
    typed: topic,
    submit: "Delete topic",
    async run() {
      await change("topic delete", { topics: topic }, `Deleted topic ${topic}`);
      location.hash = href(["topics"]);
    },
  });
}

/** @param {View} view */
export function topicPage(view) {
  const topic = view.path[1];
  const names = ["messages", "partitions", "consumers", "configuration"];
  const current = names.includes(view.path[2]) ? view.path[2] : names[0];
  const summary = view.live(
    () => view.call("topic", { topic }),
    (/** @type {Topic} */ about) =>
      h(
        "p",
        { class: "spaced" },
        topicHealth(about),
        muted(
          `${plural(about.partitions, "partition")}, replication factor ${about.replication_factor}`,
        ),
      ),
  );
  let produced = () => {};
  const content = () => {
    if (current === "partitions") return partitionsTab(view, topic, summary.refresh);
    if (current === "consumers") return groupList(view, topic);
    if (current === "configuration") return configTab(view, topic);
    const messages = messagesTab(view, topic);
    produced = messages.refresh;
    return messages.nodes;
  };
  const actions = view.canWrite && [
    button("Delete topic", () => deleteTopicDialog(topic), "danger"),
    button("Produce", () => produceDialog(topic, () => produced()), "primary"),
  ];
  return [
    pageHeader(topic, { parent: link(href(["topics"]), "Topics"), actions }),
    summary.node,
    tabs(names.map((name) => [capitalize(name), href(["topics", topic, name]), name === current])),
    content(),
  ];
}
