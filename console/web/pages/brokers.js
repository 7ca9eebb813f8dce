import { configList } from "../lib/config_table.js";
import { h } from "../lib/dom.js";
import { count, duration, size, UNKNOWN } from "../lib/format.js";
import {
  brokerState,
  diskUsage,
  loadStatus,
  STATUS_POLL_MS,
  verdictBanner,
} from "../lib/status.js";
import { table } from "../lib/table.js";
import { href } from "../lib/view.js";
import { emptyState, link, pageHeader, section, stats } from "../lib/widgets.js";

/** @import {Broker} from "../lib/status.js" */
/** @import {View} from "../lib/view.js" */

/** @param {Broker} broker */
const uptime = (broker) => (Number(broker.uptime_ms) > 0 ? duration(broker.uptime_ms) : UNKNOWN);

/** @param {View} view */
export function brokersPage(view) {
  const list = view.live(
    () => loadStatus(view.signal),
    (status) => {
      if (!status.cluster) return verdictBanner(status);
      if (status.cluster.brokers.length === 0) return emptyState("No broker has registered");
      return table(status.cluster.brokers, [
        ["Broker", ({ id }) => link(href(["brokers", String(id)]), `Broker ${id}`), "fit"],
        ["State", brokerState],
        [
          "Listeners",
          ({ listeners }) => listeners.map((listener) => h("div", {}, h("code", {}, listener))),
          "name",
        ],
        ["Rack", ({ rack }) => rack || UNKNOWN],
        ["Leaders", ({ leaders }) => count(leaders), "number"],
        ["Replicas", ({ replicas }) => count(replicas), "number"],
        ["Disk", diskUsage],
        ["Uptime", uptime, "number"],
        ["Version", ({ software }) => software],
      ]);
    },
    STATUS_POLL_MS,
  );
  return [pageHeader("Brokers"), list.node];
}

/** @param {View} view */
export function brokerPage(view) {
  const id = view.path[1];
  const summary = view.live(
    () => loadStatus(view.signal),
    (status) => {
      if (!status.cluster) return verdictBanner(status);
      const broker = status.cluster.brokers.find((one) => String(one.id) === id);
      if (!broker) return emptyState("The cluster has no such broker");
      return stats([
        ["State", brokerState(broker)],
        ["Leaders", count(broker.leaders)],
        ["Replicas", count(broker.replicas)],
        ["Free disk", Number(broker.disk_total_bytes) > 0 ? size(broker.disk_free_bytes) : UNKNOWN],
        ["Uptime", uptime(broker)],
      ]);
    },
  );
  return [
    pageHeader(`Broker ${id}`, { parent: link(href(["brokers"]), "Brokers") }),
    summary.node,
    section("Configuration", configList(view, "node", id)),
  ];
}
