// The settings of a topic, a broker, all brokers or a share group.

import { command } from "./api.js";
import { change, confirmDialog, field, formDialog, input } from "./dialog.js";
import { h } from "./dom.js";
import { capitalize, duration, size } from "./format.js";
import { filterBox, queryToggle, table, toolbar } from "./table.js";
import { amountField, SIZE_UNITS, TIME_UNITS } from "./units.js";
import { href } from "./view.js";
import { badge, emptyState, link, muted, notice, rowButton } from "./widgets.js";

/** @import {Params} from "./api.js" */
/** @import {Content} from "./dom.js" */
/** @import {View} from "./view.js" */
/** @typedef {{key: string, value: string, source: string, scope: string, documentation?: string, allowed?: string}} Setting */

const CONFIG_POLL_MS = 15000;

/**
 * Adds "7 days" to retention.ms=604800000.
 * @param {Setting} setting
 */
function valueCell({ key, value }) {
  if (value === "") return muted("empty");
  const readable = key.endsWith(".ms") ? duration : key.endsWith(".bytes") ? size : null;
  return [h("code", {}, value), /^\d{4,15}$/.test(value) && h("small", {}, readable?.(value))];
}

/**
 * @param {Params} target
 * @param {Setting} setting
 * @param {() => void} done
 */
function editDialog(target, setting, done) {
  const { key, value } = setting;
  const text = input({ value });
  const units = key.endsWith(".ms") ? TIME_UNITS : key.endsWith(".bytes") ? SIZE_UNITS : null;
  const { node, read } = units
    ? amountField("Value", units, { value })
    : { node: field("Value", text), read: () => text.value };
  const { form } = formDialog({
    title: setting.key,
    submit: "Save",
    content: [
      h("p", {}, setting.documentation),
      "--cluster" in target &&
        notice("This changes all brokers, and all topics and groups without a value of their own."),
      /^(log\.)?(retention|cleanup)\./.test(key) &&
        notice("A shorter retention or another cleanup policy deletes records."),
      node,
      setting.allowed && h("small", {}, `Allowed: ${setting.allowed}`),
    ],
    async run() {
      await change(
        "config set",
        { ...target, changes: `${setting.key}=${read()}` },
        `Changed ${setting.key}`,
      );
      done();
    },
  });
  form.querySelector("input")?.select();
}

/**
 * @param {Params} target
 * @param {Setting} setting
 * @param {() => void} done
 */
function unsetDialog(target, { key }, done) {
  confirmDialog({
    title: `Reset ${key}`,
    text: `The default then applies.${key.includes("retention") ? " A shorter retention deletes records." : ""}`,
    submit: "Reset",
    async run() {
      await change("config set", { ...target, "--unset": key }, `Reset ${key}`);
      done();
    },
  });
}

/**
 * For a setting that cannot be changed for one running broker.
 * @param {Setting} setting
 */
function elsewhere({ key, scope }) {
  return scope === "cluster"
    ? link(href(["settings"], { filter: key }), "Edit for all")
    : muted(scope === "cli" ? "command line only" : "file only");
}

/**
 * Lists changed settings first.
 * @param {View} view
 * @param {"topic" | "group" | "node" | "cluster"} kind
 * @param {string | true} name true for the cluster
 * @param {{select?: (all: Setting[]) => Setting[], above?: (all: Setting[]) => Node}} options
 */
export function configList(view, kind, name, { select = (all) => all, above } = {}) {
  const target = { [`--${kind}`]: name };
  /** @type {(setting: Setting) => Content} */
  const actions = (setting) =>
    kind === "node" && setting.scope !== "node"
      ? elsewhere(setting)
      : [
          setting.source === kind &&
            rowButton("Reset", setting.key, () => unsetDialog(target, setting, list.refresh)),
          rowButton("Edit", setting.key, () => editDialog(target, setting, list.refresh)),
        ];
  /** @param {{result: {configs: Setting[]}, notes: string[]}} response */
  const render = ({ result, notes }) => {
    const filter = (view.get("filter") ?? "").toLowerCase();
    const shown = select(result.configs)
      .filter(
        ({ key, source }) => key.includes(filter) && (source !== "default" || !view.get("changed")),
      )
      .sort((a, b) => Number(a.source === "default") - Number(b.source === "default"));
    const rows = table(shown, [
      ["Setting", (one) => [h("code", {}, one.key), h("small", {}, one.documentation)], "name"],
      ["Value", valueCell, "name"],
      [
        "Source",
        (one) => (one.source === "default" ? muted("default") : badge(one.source, "good")),
      ],
      view.canWrite && ["", actions, "row-actions"],
    ]);
    return [
      above?.(result.configs),
      notes.map((note) => notice(capitalize(note), "plain")),
      shown.length > 0 ? rows : emptyState("No setting matches"),
    ];
  };
  const list = view.live(
    () => command("config describe", target, view.signal),
    render,
    CONFIG_POLL_MS,
  );
  return [
    toolbar(
      filterBox(view, "Filter settings", list.refresh),
      queryToggle(view, ["changed", "true"], "Hide defaults", list.refresh),
    ),
    list.node,
  ];
}
