import { command } from "../lib/api.js";
import { confirmDialog, openDialog } from "../lib/dialog.js";
import { fill, h } from "../lib/dom.js";
import { count, dateTime, duration, plural } from "../lib/format.js";
import { assignmentList, offsetLink } from "../lib/group_parts.js";
import { filterBox, pagedList, queryToggle, table, toolbar } from "../lib/table.js";
import {
  button,
  emptyState,
  errorBox,
  pageHeader,
  rowButton,
  stateBadge,
  toast,
} from "../lib/widgets.js";

/** @import {Page, Params} from "../lib/api.js" */
/** @import {Content} from "../lib/dom.js" */
/** @import {Amount} from "../lib/format.js" */
/** @import {Int64} from "../lib/json.js" */
/** @import {View} from "../lib/view.js" */
/** @typedef {{id: string, state: string, producer_id: Int64, coordinator: number, partitions: number, open_ms: Amount, timeout_ms: Amount}} Transaction */
/** @typedef {{topic: string, partition: number, start_offset: Int64, producer_id: Int64, last_timestamp_ms: Int64 | null}} Hanging */

/**
 * @param {string} text
 * @param {Params} options of `txn abort`
 * @param {() => void} done
 */
function abortDialog(text, options, done) {
  confirmDialog({
    title: "Abort transaction",
    text,
    submit: "Abort transaction",
    async run() {
      const { result } = await command("txn abort", options);
      toast(result.aborted ? "Aborted the transaction" : "The transaction had already ended");
      done();
    },
  });
}

/**
 * @param {HTMLElement} body
 * @param {() => Promise<Content>} load
 */
async function loadInto(body, load) {
  fill(body, h("p", { class: "loading" }, "Loading…"));
  fill(body, await load().catch(errorBox));
}

/** @param {string} id */
function partitionsDialog(id) {
  const body = h("div");
  openDialog(`Partitions of ${id}`, body);
  loadInto(body, async () => {
    const [{ partitions }] = (await command("txn describe", { ids: id })).result.transactions;
    return assignmentList({ count: partitions.length, partitions });
  });
}

/** @param {View} view */
function hangingDialog(view) {
  const body = h("div");
  /** @param {Hanging} row */
  const abort = ({ topic, partition, start_offset }) =>
    abortDialog(
      `This discards the records of the transaction at offset ${start_offset} of ${topic}-${partition}.`,
      { "--topic": `${topic}:${partition}`, "--start-offset": start_offset },
      () => loadInto(body, search),
    );
  const search = async () => {
    /** @type {{partitions: number, transactions: Hanging[]}} */
    const { partitions, transactions } = (await command("txn find-hanging")).result;
    if (transactions.length === 0)
      return emptyState("No transaction hangs", `Checked ${plural(partitions, "partition")}.`);
    return table(transactions, [
      ["Partition", ({ topic, partition }) => `${topic}-${partition}`, "name"],
      ["Start offset", (row) => offsetLink(row, row.start_offset), "number"],
      ["Producer id", ({ producer_id }) => producer_id, "number"],
      ["Last write", ({ last_timestamp_ms }) => dateTime(last_timestamp_ms ?? -1)],
      view.canWrite && [
        "",
        (row) => rowButton("Abort", `${row.topic}-${row.partition}`, () => abort(row)),
        "row-actions",
      ],
    ]);
  };
  openDialog("Hanging transactions", body, "wide");
  loadInto(body, search);
}

/** @param {View} view */
export function transactionsPage(view) {
  /** @param {Transaction} transaction */
  const actions = ({ id, state, partitions }) => [
    partitions > 0 && rowButton("Partitions", `of ${id}`, () => partitionsDialog(id)),
    view.canWrite &&
      state === "Ongoing" &&
      rowButton("Abort", id, () =>
        abortDialog(
          `This fences the producer of ${id} and discards its uncommitted records.`,
          { id },
          list.refresh,
        ),
      ),
  ];
  /** @type {import("../lib/view.js").Live} */
  const list = pagedList(view, {
    call: "transactions",
    table: (/** @type {Page<Transaction>} */ { rows }) =>
      table(rows, [
        ["Transactional id", ({ id }) => id, "name"],
        ["State", ({ state }) => stateBadge(state)],
        ["Coordinator", ({ coordinator }) => `Broker ${coordinator}`],
        ["Producer id", ({ producer_id }) => producer_id, "number"],
        ["Partitions", ({ partitions }) => count(partitions), "number"],
        ["Open for", ({ open_ms }) => duration(open_ms), "number"],
        ["Timeout", ({ timeout_ms }) => duration(timeout_ms), "number"],
        ["", actions, "row-actions"],
      ]),
    empty: () =>
      view.get("open")
        ? emptyState("No transaction is open")
        : emptyState("No transactions", "A transactional id appears when its producer starts."),
  });
  return [
    pageHeader("Transactions", { actions: button("Find hanging", () => hangingDialog(view)) }),
    toolbar(
      filterBox(view, "Filter transactional ids", list.refresh),
      queryToggle(view, ["open", "true"], "Only open", list.refresh),
    ),
    list.node,
  ];
}
