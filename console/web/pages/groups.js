import { count, duration } from "../lib/format.js";
import { filterBox, pagedList, sortBox, table, toolbar } from "../lib/table.js";
import { href } from "../lib/view.js";
import { emptyState, link, pageHeader, stateBadge } from "../lib/widgets.js";

/** @import {Page} from "../lib/api.js" */
/** @import {Amount} from "../lib/format.js" */
/** @import {View} from "../lib/view.js" */
/** @typedef {{group: string, state: string, type: string, coordinator: number, members: Amount, partitions: Amount, lag: Amount, lag_ms: Amount, lower_bound?: boolean}} Group */

/**
 * The age of the oldest unread record. If the server timed only some partitions, it is a minimum.
 * @param {Amount} ms
 * @param {boolean} exact
 */
export function lagAge(ms, exact) {
  return (exact || !ms ? "" : "≥ ") + duration(ms);
}

/**
 * The lag in records. If the offsets of some partitions could not be read, it is a minimum.
 * @param {{lag: Amount, lower_bound?: boolean}} group
 */
export function lagCount({ lag, lower_bound }) {
  return (lower_bound && lag !== null ? "≥ " : "") + count(lag);
}

/** @param {string} type */
export function protocolName(type) {
  return type === "consumer" || type === "streams" ? type : "classic";
}

/**
 * @param {View} view
 * @param {string} [topic] lists only the groups that read it, with their lag in it
 */
export function groupList(view, topic) {
  const list = pagedList(view, {
    call: "groups",
    params: { topic },
    slowFlag: "lag",
    table: (/** @type {Page<Group> & {exact: boolean}} */ { rows, exact }) =>
      table(rows, [
        ["Group", ({ group }) => link(href(["groups", group]), group), "name"],
        ["State", ({ state }) => stateBadge(state)],
        ["Protocol", ({ type }) => protocolName(type)],
        ["Coordinator", ({ coordinator }) => `Broker ${coordinator}`],
        ["Members", ({ members }) => count(members), "number"],
        ["Partitions", ({ partitions }) => count(partitions), "number"],
        ["Lag", lagCount, "number"],
        ["Behind", ({ lag_ms, lower_bound }) => lagAge(lag_ms, exact && !lower_bound), "number"],
      ]),
    empty: () =>
      topic
        ? emptyState("No consumer group has committed an offset in this topic")
        : emptyState(
            "No consumer groups",
            "A group appears with its first member or its first commit.",
          ),
  });
  return [
    toolbar(
      filterBox(view, "Filter groups", list.refresh),
      sortBox(view, { name: "Name", lag: "Largest lag" }, list.refresh),
    ),
    list.node,
  ];
}

/** @param {View} view */
export function groupsPage(view) {
  return [pageHeader("Consumer groups"), groupList(view)];
}
