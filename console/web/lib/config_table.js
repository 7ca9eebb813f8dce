// The settings of a topic, a broker or a share group.

import { command } from "./api.js";
import { h } from "./dom.js";
import { duration, size } from "./format.js";
import { filterBox, queryToggle, table, toolbar } from "./table.js";
import { badge, emptyState, muted, notice } from "./widgets.js";

/** @import {Params} from "./api.js" */
/** @import {Content} from "./dom.js" */
/** @import {View} from "./view.js" */
/** @typedef {{key: string, value: string, source: string, documentation?: string, allowed?: string, default?: string}} Setting */
/** @typedef {(setting: Setting) => Content} SettingActions */

const CONFIG_POLL_MS = 15000;

/**
 * "7 days" for retention.ms=604800000. Empty where the number is readable as it is.
 * @param {Setting} setting
 */
function readable({ key, value }) {
  if (!/^\d{4,15}$/.test(value)) return "";
  return key.endsWith(".ms") ? duration(value) : key.endsWith(".bytes") ? size(value) : "";
}

/**
 * @param {Setting[]} settings
 * @param {SettingActions} [actions]
 */
export function settingsTable(settings, actions) {
  return table(settings, [
    ["Setting", (one) => [h("code", {}, one.key), h("small", {}, one.documentation)], "name"],
    [
      "Value",
      (one) => [
        one.value === "" ? muted("empty") : h("code", {}, one.value),
        h("small", {}, readable(one)),
      ],
      "name",
    ],
    ["Source", (one) => (one.source === "default" ? muted("default") : badge(one.source, "good"))],
    actions !== undefined && ["", actions, "row-actions"],
  ]);
}

/**
 * @param {View} view
 * @param {Params} target the options of `config describe`
 * @param {SettingActions} [actions]
 */
export function configList(view, target, actions) {
  const list = view.live(
    () => command("config describe", target, view.signal),
    ({ result, notes }) => {
      const filter = (view.get("filter") ?? "").toLowerCase();
      const shown = /** @type {Setting[]} */ (result.configs)
        .filter(
          ({ key, source }) =>
            key.includes(filter) && (source !== "default" || !view.get("changed")),
        )
        .sort((a, b) => Number(a.source === "default") - Number(b.source === "default"));
      return [
        notes.map((note) => notice(note, "plain")),
        shown.length > 0 ? settingsTable(shown, actions) : emptyState("No setting matches"),
      ];
    },
    CONFIG_POLL_MS,
  );
  const controls = toolbar(
    filterBox(view, "Filter settings", list.refresh),
    queryToggle(view, ["changed", "true"], "Hide defaults", list.refresh),
  );
  return { nodes: [controls, list.node], refresh: list.refresh };
}
