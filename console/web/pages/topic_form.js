// The form that creates a topic.

import {
  change,
  field,
  fieldRow,
  formDialog,
  input,
  integerInput,
  invalid,
  select,
} from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { amountField, SIZE_UNITS, TIME_UNITS } from "../lib/units.js";
import { href } from "../lib/view.js";

export function createTopicDialog() {
  const placeholder = "Cluster default";
  const name = input({ required: true, maxlength: 249 });
  const [partitions, replicas, minInSync] = [0, 1, 2].map(() => integerInput({ placeholder }));
  const cleanup = select({
    "": placeholder,
    delete: "Delete",
    compact: "Compact",
    "compact,delete": "Compact and delete",
  });
  const time = amountField("Retention time", TIME_UNITS, {
    unit: "days",
    placeholder,
    unlimited: true,
  });
  const bytes = amountField("Retention per partition", SIZE_UNITS, {
    unit: "GiB",
    placeholder,
    unlimited: true,
  });
  const batch = amountField("Largest batch", SIZE_UNITS, { unit: "MiB", placeholder });
  const others = h("textarea", {
    rows: 2,
    spellcheck: "false",
    placeholder: "compression.type=zstd",
  });
  const settings = () => {
    const lines = others.value
      .split("\n")
      .map((line) => line.trim().replace(/\s*=\s*/, "="))
      .filter(Boolean);
    for (const [key, value] of [
      ["min.insync.replicas", minInSync.value],
      ["cleanup.policy", cleanup.value],
      ["retention.ms", time.read()],
      ["retention.bytes", bytes.read()],
      ["max.message.bytes", batch.read()],
    ]) {
      if (value === "") continue;
      if (lines.some((line) => line.startsWith(`${key}=`)))
        throw invalid(`the form sets ${key} twice`);
      lines.push(`${key}=${value}`);
    }
    return lines;
  };
  formDialog({
    title: "Create topic",
    submit: "Create",
    content: [
      field("Name", name),
      fieldRow(field("Partitions", partitions), field("Replication factor", replicas)),
      fieldRow(field("Cleanup policy", cleanup), field("Min ISR", minInSync)),
      time.node,
      bytes.node,
      batch.node,
      field("Other settings", others, "One key=value on each line."),
    ],
    async run() {
      const options = {
        names: name.value,
        "--partitions": partitions.value || null,
        "--replicas": replicas.value || null,
        "--config": settings(),
      };
      await change("topic create", options, `Created topic ${name.value}`);
      location.hash = href(["topics", name.value, "partitions"]);
    },
  });
}
