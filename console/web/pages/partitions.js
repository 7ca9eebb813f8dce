import { change, field, formDialog, integerInput } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { offset, plural, size } from "../lib/format.js";
import { pagedList, queryToggle, sortBox, table, toolbar } from "../lib/table.js";
import { href } from "../lib/view.js";
import { badge, button, emptyState, link, rowButton } from "../lib/widgets.js";
import { moveDialog } from "./moves.js";

/** @import {Page} from "../lib/api.js" */
/** @import {Amount} from "../lib/format.js" */
/** @import {Int64} from "../lib/json.js" */
/** @typedef {{end: Int64, bytes: Int64, import_from: string}} Tier */
/**
 * @typedef {object} Partition
 * @property {{index: number, leader: number, leader_epoch: number, replicas: number[], in_sync: number[], adding: number[], tier?: Tier}} state
 * @property {{node: number, lag: Int64}[]} replicas
 * @property {Amount} start
 * @property {Amount} end
 * @property {Amount} bytes
 * @property {Amount} [local_start]
 */

const PARTITIONS_POLL_MS = 2000;

/** @param {Partition} partition */
function replicaBadges({ state, replicas }) {
  const badges = state.replicas.map((node) => {
    if (state.in_sync.includes(node)) return badge(String(node), "good");
    const lag = replicas.find((replica) => replica.node === node)?.lag;
    const behind = Number(lag) > 0 ? `, ${plural(lag ?? 0, "record")} behind` : "";
    return state.adding.includes(node)
      ? badge(`${node} · copying`, "warn")
      : badge(`${node} · out of sync${behind}`, "bad");
  });
  return h("span", { class: "spaced tight" }, badges);
}

/**
 * @param {Partition[]} rows
 * @returns {import("../lib/table.js").Column<Partition>[]}
 */
function tierColumns(rows) {
  if (!rows.some(({ state }) => state.tier)) return [];
  return [
    ["Local start", ({ local_start }) => offset(local_start), "number"],
    [
      "Tiered end",
      ({ state }) =>
        state.tier?.import_from ? badge("waiting for import", "warn") : offset(state.tier?.end),
      "number",
    ],
    ["Tiered size", ({ state }) => size(state.tier?.bytes), "number"],
  ];
}

/**
 * @param {string} topic
 * @param {() => void} done
 */
function addPartitionsDialog(topic, done) {
  const total = integerInput({ required: true });
  formDialog({
    title: "Add partitions",
    submit: "Add partitions",
    content: [
      h(
        "p",
        {},
        "Partitions cannot be removed again, and records with the same key may then go to another partition.",
      ),
      field("New total", total),
    ],
    async run() {
      await change(
        "topic add-partitions",
        { topic, "--partitions": total.value },
        `The topic now has ${total.value} partitions`,
      );
      done();
    },
  });
}

/**
 * @param {import("../lib/view.js").View} view
 * @param {string} topic
 * @param {() => void} changed
 */
export function partitionsTab(view, topic, changed) {
  const refresh = () => {
    list.refresh();
    changed();
  };
  /** @param {Partition} partition */
  const moveButton = ({ state }) =>
    rowButton("Move", `partition ${state.index}`, () =>
      moveDialog(
        { topic, partitions: String(state.index), replicas: state.replicas.join(",") },
        refresh,
      ),
    );
  const list = pagedList(view, {
    call: "partitions",
    params: { topic },
    interval: PARTITIONS_POLL_MS,
    table: (/** @type {Page<Partition>} */ { rows }) =>
      table(rows, [
        [
          "Partition",
          ({ state }) =>
            link(
              href(["topics", topic, "messages"], { partition: String(state.index) }),
              state.index,
            ),
        ],
        [
          "Leader",
          ({ state }) => (state.leader < 0 ? badge("none", "bad") : `Broker ${state.leader}`),
        ],
        ["Replicas", replicaBadges],
        ["ISR", ({ state }) => `${state.in_sync.length} of ${state.replicas.length}`],
        ["Leader epoch", ({ state }) => state.leader_epoch, "number"],
        ["Start offset", ({ start }) => offset(start), "number"],
        ["End offset", ({ end }) => offset(end), "number"],
        ["Size", ({ bytes }) => size(bytes), "number"],
        ...tierColumns(rows),
        view.canWrite && ["", moveButton, "row-actions"],
      ]),
    empty: () => emptyState("All partitions are in sync"),
  });
  const add =
    view.canWrite && button("Add partitions", () => addPartitionsDialog(topic, refresh), "end");
  return [
    toolbar(
      queryToggle(view, ["unhealthy", "true"], "Only unhealthy", list.refresh),
      sortBox(
        view,
        { partition: "Partition", size: "Largest size", records: "Most records" },
        list.refresh,
      ),
      add,
    ),
    list.node,
  ];
}
