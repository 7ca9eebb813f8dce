import { configList } from "../lib/config_table.js";
import { h, patch } from "../lib/dom.js";
import { count, duration, size, UNKNOWN } from "../lib/format.js";
import {
  brokerState,
  diskUsage,
  loadStatus,
  STATUS_POLL_MS,
  verdictBanner,
} from "../lib/status.js";
import { table } from "../lib/table.js";
import { throughputCharts, watchThroughput } from "../lib/throughput.js";
import { href } from "../lib/view.js";
import { emptyState, link, pageHeader, section, stats } from "../lib/widgets.js";
import { maintenanceButtons, maintenanceNotice } from "./maintenance.js";

/** @import {Broker} from "../lib/status.js" */
/** @import {View} from "../lib/view.js" */

/** @param {Broker} broker */
const uptime = (broker) => (Number(broker.uptime_ms) > 0 ? duration(broker.uptime_ms) : UNKNOWN);

/** @param {View} view */
export function brokersPage(view) {
  const { throughput, node } = watchThroughput(view, undefined, () => {});
  const list = view.live(
    () => loadStatus(view.signal),
    (status) => {
      if (!status.cluster) return verdictBanner(status);
      if (status.cluster.brokers.length === 0) return emptyState("No broker has registered");
      return table(status.cluster.brokers, [
        [
          "Broker",
          ({ id, listeners }) => [
            link(href(["brokers", String(id)]), `Broker ${id}`),
            listeners.map((listener) => h("small", {}, listener)),
          ],
          "name",
        ],
        ["State", brokerState],
        status.cluster.brokers.some(({ rack }) => rack) && ["Rack", ({ rack }) => rack || UNKNOWN],
        ["Leaders", ({ leaders }) => count(leaders), "number"],
        ["Replicas", ({ replicas }) => count(replicas), "number"],
        ["Records in", ({ id }) => throughput.records(String(id)), "number"],
        ["Bytes in", ({ id }) => throughput.bytes(String(id)), "number"],
        !status.partial && ["Disk", diskUsage],
        !status.partial && ["Uptime", uptime, "number"],
        !status.partial && ["Version", ({ software }) => software],
      ]);
    },
    STATUS_POLL_MS,
  );
  return [pageHeader("Brokers"), list.node, node];
}

/** @param {View} view */
export function brokerPage(view) {
  const id = view.path[1];
  const actions = h("div", { class: "actions" });
  const summary = view.live(
    async () => {
      const status = await loadStatus(view.signal);
      const broker = status.cluster?.brokers.find((one) => String(one.id) === id);
      return { status, broker, progress: broker && (await maintenanceNotice(view, broker)) };
    },
    ({ status, broker, progress }) => {
      patch(
        actions,
        view.canWrite && !status.partial && broker && maintenanceButtons(broker, summary.refresh),
      );
      if (!status.cluster) return verdictBanner(status);
      if (!broker) return emptyState("The cluster has no such broker");
      return [
        progress,
        stats([
          ["State", brokerState(broker)],
          ["Leaders", count(broker.leaders)],
          ["Replicas", count(broker.replicas)],
          [
            "Free disk",
            Number(broker.disk_total_bytes) > 0 ? size(broker.disk_free_bytes) : UNKNOWN,
          ],
          ["Uptime", uptime(broker)],
        ]),
      ];
    },
  );
  return [
    pageHeader(`Broker ${id}`, { parent: link(href(["brokers"]), "Brokers"), actions }),
    summary.node,
    throughputCharts(view, { broker: id }),
    section("Configuration", configList(view, "node", id)),
  ];
}

/** @param {View} view */
export function settingsPage(view) {
  return [pageHeader("Cluster settings"), configList(view, "cluster", true)];
}
