import { h } from "../lib/dom.js";
import { capitalize, count, duration, plural, size, UNKNOWN } from "../lib/format.js";
import { filterBox, pagedList, table, toolbar } from "../lib/table.js";
import { href } from "../lib/view.js";
import { badge, emptyState, link, notice, pageHeader, stateBadge, stats } from "../lib/widgets.js";

/** @import {Page} from "../lib/api.js" */
/** @import {Int64} from "../lib/json.js" */
/** @import {View} from "../lib/view.js" */
/** @typedef {{state: string, lag_records: Int64, lower_bound: boolean, lag_seconds: number | null}} Lag */
/** @typedef {Lag & {topic: string}} MirroredTopic */
/** @typedef {Lag & {name: string, source: string, mirrored_topics: number, promoted_topics: number, eta_seconds: number | null, bytes_per_second: Int64, copied_groups: number, problems: string[], warnings: string[]}} Mirror */

/** @param {number | null} value */
function seconds(value) {
  return duration(value === null ? null : Math.round(value * 1000));
}

/** @param {Lag} row */
function lagRecords({ state, lag_records, lower_bound }) {
  if (state === "promoted" || (lower_bound && Number(lag_records) === 0)) return UNKNOWN;
  return `${lower_bound ? "≥ " : ""}${count(lag_records)}`;
}

/** @param {Lag} row */
function lagTime({ state, lag_seconds }) {
  return seconds(state === "promoted" ? null : lag_seconds);
}

/** @param {Mirror} mirror */
function eta({ state, eta_seconds }) {
  return seconds(state === "promoted" ? null : eta_seconds);
}

/** @param {Mirror} mirror */
function mirrorState({ state, problems }) {
  return [
    stateBadge(state),
    problems.length > 0 && badge(plural(problems.length, "problem"), "bad"),
  ];
}

/** @param {Mirror} mirror */
function summary(mirror) {
  return [
    stats([
      ["State", mirrorState(mirror)],
      ["Lag", lagRecords(mirror)],
      ["Lag time", lagTime(mirror)],
      ["ETA", eta(mirror)],
      ["Rate", `${size(mirror.bytes_per_second)}/s`],
      ["Copied groups", count(mirror.copied_groups)],
    ]),
    h("p", { class: "muted" }, "Source ", h("code", {}, mirror.source)),
    mirror.problems.length > 0 &&
      notice(
        mirror.problems.map((line) => h("p", {}, line)),
        "bad",
      ),
    mirror.warnings.length > 0 &&
      notice(mirror.warnings.map((line) => h("p", {}, capitalize(line)))),
  ];
}

/** @param {View} view */
export function mirrorsPage(view) {
  const list = pagedList(view, {
    call: "mirrors",
    table: (/** @type {Page<Mirror>} */ { rows }) =>
      table(rows, [
        ["Mirror", ({ name }) => link(href(["mirrors", name]), name), "name"],
        ["State", mirrorState],
        ["Source", ({ source }) => h("code", {}, source), "name"],
        ["Mirrored topics", ({ mirrored_topics }) => count(mirrored_topics), "number"],
        ["Promoted topics", ({ promoted_topics }) => count(promoted_topics), "number"],
        ["Lag", lagRecords, "number"],
        ["Lag time", lagTime, "number"],
        ["ETA", eta, "number"],
      ]),
    empty: () =>
      emptyState("No mirrors", "barnabas mirror create copies topics from another cluster."),
  });
  return [pageHeader("Mirrors"), list.node];
}

/** @param {View} view */
export function mirrorPage(view) {
  const name = view.path[1];
  const search = toolbar(filterBox(view, "Filter topics", () => list.refresh()));
  /** @type {import("../lib/view.js").Live} */
  const list = pagedList(view, {
    call: "mirror",
    params: { mirror: name },
    above: (/** @type {Page<MirroredTopic> & {mirror: Mirror}} */ { mirror }) => summary(mirror),
    table: ({ rows }) =>
      table(rows, [
        ["Topic", ({ topic }) => link(href(["topics", topic]), topic), "name"],
        ["State", ({ state }) => (state === "stopped" ? badge(state, "bad") : stateBadge(state))],
        ["Lag", lagRecords, "number"],
        ["Lag time", lagTime, "number"],
      ]),
    empty: () => emptyState("This mirror has no topics"),
  });
  return [pageHeader(name, { parent: link(href(["mirrors"]), "Mirrors") }), search, list.node];
}
