// Drains and decommissions a broker.

import { command } from "../lib/api.js";
import { change, confirmDialog, formDialog, input } from "../lib/dialog.js";
import { fill, h } from "../lib/dom.js";
import { capitalize, plural, size } from "../lib/format.js";
import { href } from "../lib/view.js";
import { button, errorBox, link, notice } from "../lib/widgets.js";
import { throttleField } from "./moves.js";

/** @import {Broker} from "../lib/status.js" */

/** @param {number} node */
async function decommissionDialog(node) {
  const preview = h("div", { class: "stack" }, h("p", { class: "loading" }, "Checking…"));
  const throttle = input({ placeholder: "No limit" });
  const { submitButton } = formDialog({
    title: `Decommission broker ${node}`,
    submit: "Decommission",
    danger: true,
    content: preview,
    async run() {
      await change(
        "node decommission",
        { node, "--throttle": throttle.value || null },
        `Started the decommission of broker ${node}`,
      );
      location.hash = href(["moves"]);
    },
  });
  submitButton.disabled = true;
  try {
    const { replicas, bytes } = (await command("node decommission", { node, "--dry-run": true }))
      .result;
    const text = `This moves ${plural(replicas, "replica")} (${size(bytes)}) to other brokers, and then removes the broker from the cluster permanently.`;
    fill(preview, h("p", {}, text), throttleField(throttle));
    submitButton.disabled = false;
  } catch (error) {
    fill(preview, errorBox(error));
  }
}

/**
 * @param {Broker} broker
 * @param {() => void} done
 */
export function maintenanceButtons({ id: node, draining, decommissioning }, done) {
  /** @param {string} label @param {string} name the command @param {string} text */
  const action = (label, name, text, options = {}) =>
    button(label, () =>
      confirmDialog({
        title: `Broker ${node}`,
        text,
        submit: label,
        run: () => change(name, { node, ...options }, text).then(done),
      }),
    );
  if (decommissioning)
    return [
      action(
        "Stop the decommission",
        "node decommission",
        "The broker stays in the cluster. Replicas that have moved do not return.",
        { "--cancel": true },
      ),
    ];
  return [
    button("Decommission", () => decommissionDialog(node), "danger"),
    draining
      ? action("Undrain", "node undrain", "The broker may lead partitions again.")
      : action("Drain", "node drain", "Other brokers take over as leaders. The replicas stay."),
  ];
}

/**
 * How far a drain or a decommission is.
 * @param {import("../lib/view.js").View} view
 * @param {Broker} broker
 */
export async function maintenanceNotice(view, { id, state, leaders, draining, decommissioning }) {
  if (decommissioning)
    return notice(
      [
        "The replicas are moving to other brokers: see ",
        link(href(["moves"]), "Replica moves"),
        ".",
      ],
      "plain",
    );
  if (!draining || state !== "running") return null;
  /** @type {{allowed: boolean, reasons: string[], warnings: string[]}} */
  const { allowed, reasons, warnings } = (
    await command("node may-restart", { node: id }, view.signal)
  ).result;
  const title = !allowed
    ? "Do not stop this node now"
    : leaders > 0
      ? `The broker still leads ${plural(leaders, "partition")}`
      : "The node may be stopped";
  return notice(
    [h("strong", {}, title), [...reasons, ...warnings].map((line) => h("p", {}, capitalize(line)))],
    allowed && leaders === 0 && warnings.length === 0 ? "good" : "warn",
  );
}
