import { count } from "../lib/format.js";
import { filterBox, pagedList, sortBox, table, toolbar } from "../lib/table.js";
import { href } from "../lib/view.js";
import { badge, emptyState, link, pageHeader, stateBadge } from "../lib/widgets.js";

/** @import {Page} from "../lib/api.js" */
/** @import {Amount} from "../lib/format.js" */
/** @typedef {{lag: Amount, waiting: Amount, dead_letters_pending: Amount}} Progress */
/** @typedef {Progress & {group: string, state: string, coordinator: number, members: number, partitions: number, dead_letter_error: string, held_partitions: number}} ShareGroup */

/** @param {import("../lib/view.js").View} view */
export function shareGroupsPage(view) {
  const list = pagedList(view, {
    call: "share-groups",
    table: (/** @type {Page<ShareGroup>} */ { rows }) =>
      table(rows, [
        ["Group", ({ group }) => link(href(["share-groups", group]), group), "name"],
        [
          "State",
          (row) => [
            stateBadge(row.state),
            row.dead_letter_error && badge("dead letters blocked", "bad"),
            row.held_partitions > 0 && badge("held by a key", "warn"),
          ],
        ],
        ["Coordinator", ({ coordinator }) => `Broker ${coordinator}`],
        ["Members", ({ members }) => count(members), "number"],
        ["Partitions", ({ partitions }) => count(partitions), "number"],
        ["Lag", ({ lag }) => count(lag), "number"],
        ["Awaiting retry", ({ waiting }) => count(waiting), "number"],
      ]),
    empty: () =>
      emptyState("No share groups", "A share group appears when its first share consumer joins."),
  });
  return [
    pageHeader("Share groups"),
    toolbar(
      filterBox(view, "Filter share groups", list.refresh),
      sortBox(view, { name: "Name", lag: "Largest lag" }, list.refresh),
    ),
    list.node,
  ];
}
