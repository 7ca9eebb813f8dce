import {
  change,
  confirmDialog,
  field,
  fieldRow,
  formDialog,
  input,
  invalid,
  select,
} from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { size } from "../lib/format.js";
import { filterBox, pagedList, table, toolbar } from "../lib/table.js";
import { amountField, SIZE_UNITS } from "../lib/units.js";
import { button, emptyState, pageHeader, rowButton } from "../lib/widgets.js";

/** @import {Page} from "../lib/api.js" */
/** @typedef {{type: string, name?: string}[]} Entity A part without a name is the default. */
/** @typedef {{entity: Entity, key: string, value: number}} Quota */

/** @type {Record<string, {label: string, flag: string}>} */
const PARTS = {
  user: { label: "User", flag: "user" },
  "client-id": { label: "Client id", flag: "client" },
  ip: { label: "IP address", flag: "ip" },
};
/** @type {Record<string, string>} */
const KEYS = {
  producer_byte_rate: "Produced bytes per second",
  consumer_byte_rate: "Fetched bytes per second",
  request_percentage: "Percent of one thread's time",
  controller_mutation_rate: "Partitions created or deleted per second",
  connection_creation_rate: "New connections per second",
};

/** @param {Entity} entity */
function entityOptions(entity) {
  return Object.fromEntries(
    entity.map(({ type, name }) =>
      name === undefined
        ? [`--default-${PARTS[type].flag}`, true]
        : [`--${PARTS[type].flag}`, name],
    ),
  );
}

/** @param {Entity} entity */
function entityText(entity) {
  return entity.map(({ type, name }) => `${PARTS[type].label} ${name ?? "(default)"}`).join(", ");
}

function entityFields() {
  const kind = select({
    user: "A user",
    "client-id": "A client id",
    "user,client-id": "A user's client id",
    ip: "An IP address",
  });
  const parts = Object.entries(PARTS).map(([type, { label }]) => {
    const name = input({ placeholder: "Default for all" });
    return { type, name, node: field(label, name) };
  });
  const show = () =>
    parts.forEach(({ type, node }) => (node.hidden = !kind.value.split(",").includes(type)));
  kind.onchange = show;
  show();
  return {
    nodes: [field("Applies to", kind), fieldRow(parts.map(({ node }) => node))],
    read: () =>
      parts
        .filter(({ node }) => !node.hidden)
        .map(({ type, name }) => ({ type, name: name.value || undefined })),
  };
}

/**
 * @param {Quota | null} existing
 * @param {() => void} done
 */
function quotaDialog(existing, done) {
  const entity = entityFields();
  const key = select(KEYS, existing?.key);
  const value = existing?.value.toString();
  const bytes = amountField("Rate", SIZE_UNITS, { value, unit: existing ? "bytes" : "MiB" });
  const number = input({ value });
  const numberField = field("Limit", number);
  const show = () => {
    numberField.hidden = key.value.endsWith("byte_rate");
    bytes.node.hidden = !numberField.hidden;
  };
  key.onchange = show;
  key.disabled = existing !== null;
  show();
  formDialog({
    title: existing ? entityText(existing.entity) : "Set a quota",
    submit: "Save",
    content: [!existing && entity.nodes, field("Quota", key), bytes.node, numberField],
    async run() {
      const limit = numberField.hidden ? bytes.read() : number.value;
      if (!limit) throw invalid("the quota needs a number");
      await change(
        "quota set",
        { ...entityOptions(existing?.entity ?? entity.read()), quotas: `${key.value}=${limit}` },
        "Saved the quota",
      );
      done();
    },
  });
}

/** @param {import("../lib/view.js").View} view */
export function quotasPage(view) {
  /** @param {Quota} quota */
  const actions = (quota) => {
    const subject = `${quota.key} of ${entityText(quota.entity)}`;
    const run = () =>
      change(
        "quota delete",
        { ...entityOptions(quota.entity), keys: quota.key },
        "Deleted the quota",
      ).then(list.refresh);
    return [
      rowButton("Edit", subject, () => quotaDialog(quota, list.refresh)),
      rowButton("Delete", subject, () =>
        confirmDialog({
          title: "Delete quota",
          text: `This deletes ${subject}.`,
          submit: "Delete quota",
          run,
        }),
      ),
    ];
  };
  /** @type {import("../lib/view.js").Live} */
  const list = pagedList(view, {
    call: "quotas",
    table: (/** @type {Page<{entity: Entity, values: Quota[]}>} */ { rows }) =>
      table(
        rows.flatMap(({ entity, values }) => values.map((quota) => ({ ...quota, entity }))),
        [
          ["Applies to", ({ entity }) => entityText(entity), "name"],
          ["Quota", ({ key }) => [h("code", {}, key), h("small", {}, KEYS[key])], "name"],
          [
            "Limit",
            ({ key, value }) => (key.endsWith("byte_rate") ? `${size(value)}/s` : value),
            "number",
          ],
          view.canWrite && ["", actions, "row-actions"],
        ],
      ),
    empty: () =>
      emptyState(
        "No quotas",
        "A quota limits a user, a client id or an IP address on each broker.",
      ),
  });
  return [
    pageHeader("Quotas", {
      actions:
        view.canWrite && button("Set a quota", () => quotaDialog(null, list.refresh), "primary"),
    }),
    toolbar(filterBox(view, "Filter quotas", list.refresh)),
    list.node,
  ];
}
