import { h } from "../lib/dom.js";
import { capitalize, count, duration, offset, UNKNOWN } from "../lib/format.js";
import {
  controllersOf,
  controllerState,
  loadStatus,
  STATUS_POLL_MS,
  verdictBanner,
} from "../lib/status.js";
import { table } from "../lib/table.js";
import { notice, pageHeader, stats } from "../lib/widgets.js";

/** @param {import("../lib/status.js").Status} status */
function render(status) {
  const { quorum, cluster } = status;
  if (!quorum) return verdictBanner(status);
  const fromLeader = quorum.answered_by === quorum.leader;
  return [
    status.partial && verdictBanner(status),
    quorum.doing && notice(capitalize(quorum.doing), "plain"),
    stats([
      [
        "Active controller",
        quorum.leader < 0 ? "none" : quorum.leader,
        quorum.leader < 0 ? "bad" : "plain",
      ],
      ["Voters", quorum.voters.length],
      ["Term", quorum.term],
      ["Commit index", offset(quorum.commit)],
      ["Snapshot index", offset(quorum.snapshot)],
    ]),
    table(controllersOf(quorum), [
      ["Controller", ({ id }) => `Controller ${id}`],
      ["State", (controller) => controllerState(quorum, controller)],
      ["Address", ({ endpoint }) => h("code", {}, endpoint), "name"],
      ["Log index", ({ match }) => offset(fromLeader ? match : null), "number"],
      ["Lag", ({ lag }) => count(fromLeader ? lag : null), "number"],
      [
        "Last contact",
        (one) =>
          fromLeader && one.id !== quorum.leader ? duration(one.since_contact_ms) : UNKNOWN,
        "number",
      ],
    ]),
    cluster?.cluster_id &&
      h("p", { class: "muted" }, "Cluster id ", h("code", {}, cluster.cluster_id)),
  ];
}

/** @param {import("../lib/view.js").View} view */
export function quorumPage(view) {
  return [
    pageHeader("Quorum"),
    view.live(() => loadStatus(view.signal), render, STATUS_POLL_MS).node,
  ];
}
