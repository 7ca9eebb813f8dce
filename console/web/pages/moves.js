import { command } from "../lib/api.js";
import { change, confirmDialog, field, fieldRow, formDialog, input } from "../lib/dialog.js";
import { fill, h } from "../lib/dom.js";
import { count, plural, size, UNKNOWN } from "../lib/format.js";
import { pagedList, table } from "../lib/table.js";
import { href } from "../lib/view.js";
import {
  button,
  emptyState,
  errorBox,
  link,
  notice,
  pageHeader,
  rowButton,
  stateBadge,
  stats,
} from "../lib/widgets.js";

/** @import {Page} from "../lib/api.js" */
/** @import {Int64} from "../lib/json.js" */
/** @import {View} from "../lib/view.js" */
/** @typedef {{topic: string, partition: number, from: number[], to: number[], queued: boolean, bytes: Int64, bytes_left: Int64, throttle: Int64, blocked: string}} Move */
/** @typedef {{running: number, queued: number, blocked: number, bytes_left: Int64, decommissioning: {broker: number, replicas_left: number, blocked: string[]}[]}} Totals */
/** @typedef {{replicas: number, leaders: number, bytes: Int64}} Load */
/** @typedef {{moves: unknown[], brokers: {id: number, before: Load, after: Load, excluded: string}[], bytes_to_copy: Int64}} Plan */

const MOVES_POLL_MS = 1000;
const NUMBERS = { pattern: "\\d+(, ?\\d+)*", title: "Numbers separated by commas" };

/** @param {HTMLInputElement} control */
export const throttleField = (control) =>
  field("Throttle", control, "Optional. Bytes per second for each broker, such as 50MB.");

/**
 * @param {{topic?: string, partitions?: string, replicas?: string}} preset
 * @param {() => void} done
 */
export function moveDialog(preset, done) {
  const topic = input({ required: true, value: preset.topic });
  const partitions = input({ ...NUMBERS, placeholder: "All", value: preset.partitions });
  const replicas = input({
    ...NUMBERS,
    required: true,
    placeholder: "4,5,6",
    value: preset.replicas,
  });
  const throttle = input({ placeholder: "No limit" });
  formDialog({
    title: "Move replicas",
    submit: "Start the move",
    content: [
      fieldRow(field("Topic", topic), field("Partitions", partitions)),
      field("Brokers", replicas, "The new replicas. The first is the preferred leader."),
      throttleField(throttle),
    ],
    async run() {
      const chosen = partitions.value ? `${topic.value}:${partitions.value}` : topic.value;
      await change(
        "partition move",
        { topic: chosen, "--to": replicas.value, "--throttle": throttle.value || null },
        "Started the move",
      );
      done();
    },
  });
}

/** @param {Plan} plan */
function planTable({ brokers }) {
  /** @param {string} before @param {string} after */
  const step = (before, after) => (before === after ? before : `${before} → ${after}`);
  return table(brokers, [
    ["Broker", ({ id, excluded }) => [`Broker ${id}`, h("small", {}, excluded)]],
    [
      "Replicas",
      ({ before, after }) => step(count(before.replicas), count(after.replicas)),
      "number",
    ],
    ["Leaders", ({ before, after }) => step(count(before.leaders), count(after.leaders)), "number"],
    ["Size", ({ before, after }) => step(size(before.bytes), size(after.bytes)), "number"],
  ]);
}

/**
 * @param {View} view
 * @param {() => void} done
 */
async function balanceDialog(view, done) {
  const preview = h("div", { class: "stack" }, h("p", { class: "loading" }, "Planning…"));
  const throttle = input({ placeholder: "No limit" });
  const { submitButton } = formDialog({
    title: "Balance the cluster",
    submit: "Start the moves",
    content: preview,
    wide: true,
    async run() {
      await change("balance", { "--throttle": throttle.value || null }, "Started the balance");
      done();
    },
  });
  submitButton.disabled = true;
  try {
    /** @type {Plan} */
    const plan = (await command("balance --plan")).result;
    const moves = plan.moves.length;
    submitButton.disabled = moves === 0 || !view.canWrite;
    const verdict =
      moves === 0
        ? "The cluster is balanced."
        : `The plan changes ${plural(moves, "partition")} and copies ${size(plan.bytes_to_copy)}.`;
    fill(
      preview,
      h("p", {}, verdict),
      planTable(plan),
      !submitButton.disabled && throttleField(throttle),
    );
  } catch (error) {
    fill(preview, errorBox(error));
  }
}

/** @param {Move} move */
function progressOf({ bytes, bytes_left }) {
  const done = Number(bytes) - Number(bytes_left);
  const bar = h("progress", {
    value: done,
    max: Math.max(1, Number(bytes)),
    "aria-label": "Copied",
  });
  return h("span", { class: "gauge" }, bar, `${size(done)} of ${size(bytes)}`);
}

/** @param {View} view */
export function movesPage(view) {
  /** @param {Move} move */
  const cancel = ({ topic, partition, from }) =>
    confirmDialog({
      title: "Undo the move",
      text: `${topic}-${partition} returns to brokers ${from.join(", ")}. The copied data is discarded.`,
      submit: "Undo the move",
      async run() {
        await change(
          "partition move",
          { topic: `${topic}:${partition}`, "--cancel": true },
          "Undid the move",
        );
        list.refresh();
      },
    });
  const list = pagedList(view, {
    call: "moves",
    interval: MOVES_POLL_MS,
    above: (/** @type {Page<Move> & {totals: Totals}} */ { total, totals }) => [
      total > 0 &&
        stats([
          ["Running", count(totals.running)],
          ["Queued", count(totals.queued)],
          ["Blocked", count(totals.blocked), totals.blocked > 0 ? "bad" : "plain"],
          ["Left to copy", size(totals.bytes_left)],
        ]),
      totals.decommissioning.map(({ broker, replicas_left, blocked }) =>
        notice(
          [
            `Broker ${broker} is being decommissioned: ${plural(replicas_left, "replica")} left.`,
            blocked.map((reason) => h("p", {}, reason)),
          ],
          "plain",
        ),
      ),
    ],
    table: ({ rows }) =>
      table(rows, [
        [
          "Partition",
          ({ topic, partition }) =>
            link(href(["topics", topic, "partitions"]), `${topic}-${partition}`),
          "name",
        ],
        [
          "State",
          ({ blocked, queued }) => [
            stateBadge(blocked ? "blocked" : queued ? "queued" : "running"),
            h("small", {}, blocked),
          ],
        ],
        ["Brokers", ({ from, to }) => `${from.join(", ")} → ${to.join(", ")}`, "fit"],
        ["Copied", progressOf],
        [
          "Throttle",
          ({ throttle }) => (Number(throttle) > 0 ? `${size(throttle)}/s` : UNKNOWN),
          "number",
        ],
        view.canWrite && [
          "",
          (move) => rowButton("Undo", `${move.topic}-${move.partition}`, () => cancel(move)),
          "row-actions",
        ],
      ]),
    empty: () =>
      emptyState(
        "No replicas are moving",
        "A balance evens out bytes, replicas and leaders across the brokers.",
      ),
  });
  const actions = [
    view.canWrite && button("Move replicas", () => moveDialog({}, list.refresh)),
    button("Plan a balance", () => balanceDialog(view, list.refresh), "primary"),
  ];
  return [pageHeader("Replica moves", { actions }), list.node];
}
