// Parts of the pages of consumer groups and share groups.

import { command } from "./api.js";
import {
  change,
  confirmDialog,
  field,
  fieldRow,
  formDialog,
  input,
  invalid,
  select,
} from "./dialog.js";
import { fill, h, patch } from "./dom.js";
import { count, offset, plural } from "./format.js";
import { pager, table } from "./table.js";
import { href } from "./view.js";
import { badge, link, muted, notice, tabs } from "./widgets.js";

/** @import {Int64} from "./json.js" */
/** @import {View} from "./view.js" */
/** @typedef {{count: number, partitions: {topic: string, partition: number}[]}} Assignment */
/** @typedef {{topic: string, partition: number, from: Int64 | null, to: Int64 | null, end?: Int64 | null, error_code: number}} PlannedOffset */

const PREVIEW_PAGE_SIZE = 10;

/** @param {Assignment} assignment */
export function assignmentList({ count: total, partitions }) {
  if (total === 0) return muted("none");
  /** @type {Map<string, number[]>} */
  const byTopic = new Map();
  for (const { topic, partition } of partitions)
    byTopic.set(topic, [...(byTopic.get(topic) ?? []), partition]);
  const lines = [...byTopic].map(([topic, numbers]) =>
    h("div", {}, link(href(["topics", topic]), topic), ` ${numbers.join(", ")}`),
  );
  return h(
    "div",
    {},
    lines,
    total > partitions.length && muted(`and ${count(total - partitions.length)} more`),
  );
}

/**
 * A link to the records of a partition from an offset on.
 * @param {{topic: string, partition: number}} row
 * @param {Int64 | null} at
 */
export function offsetLink({ topic, partition }, at) {
  if (at === null) return offset(at);
  return link(
    href(["topics", topic, "messages"], {
      partition: String(partition),
      from: "offset",
      at: String(at),
    }),
    at,
  );
}

/**
 * @param {View} view
 * @param {Record<string, string>} labels by the last part of the path; the first is the default
 */
export function groupTabs(view, labels) {
  const names = Object.keys(labels);
  const current = names.includes(view.path[2]) ? view.path[2] : names[0];
  const node = tabs(
    names.map((name) => [labels[name], href([...view.path.slice(0, 2), name]), name === current]),
  );
  return { current, node };
}

/**
 * @param {"groups" | "share-groups"} section
 * @param {string} group
 */
export function deleteGroupDialog(section, group) {
  confirmDialog({
    title: "Delete group",
    text: `This deletes ${group} and all its offsets. The group must have no members.`,
    submit: "Delete group",
    async run() {
      const done = `Deleted group ${group}`;
      await (section === "groups"
        ? change("group delete", { groups: group }, done)
        : change("share delete", { group }, done));
      location.hash = href([section]);
    },
  });
}

/**
 * @param {HTMLElement} into
 * @param {PlannedOffset[]} plan
 * @param {number} page
 */
function showPlan(into, plan, page = 1) {
  const rows = plan.slice((page - 1) * PREVIEW_PAGE_SIZE, page * PREVIEW_PAGE_SIZE);
  /** @param {Int64 | null} from @param {Int64 | null} to */
  const distance = (from, to) =>
    from === null || to === null ? null : String(BigInt(to) - BigInt(from));
  patch(
    into,
    table(rows, [
      ["Topic", (row) => row.topic, "name"],
      ["Partition", (row) => row.partition, "number"],
      ["Now", (row) => offset(row.from), "number"],
      [
        "New",
        (row) =>
          row.error_code
            ? badge(`error ${row.error_code}`, "bad")
            : h("strong", {}, offset(row.to)),
        "number",
      ],
      plan[0]?.end !== undefined && [
        "New lag",
        (row) => count(distance(row.to, row.end ?? null)),
        "number",
      ],
    ]),
    pager({ total: plan.length, page, page_size: PREVIEW_PAGE_SIZE, rows }, (next) =>
      showPlan(into, plan, next),
    ),
  );
}

/** The fields that choose a position, and its text for the option --to. */
function positionFields() {
  const kind = select({
    start: "Earliest",
    end: "Latest",
    time: "A time",
    offset: "An offset",
    shift: "Shift by",
  });
  const value = input({ required: true, disabled: true });
  kind.onchange = () => {
    value.value = "";
    value.disabled = kind.value === "start" || kind.value === "end";
    value.type = kind.value === "time" ? "datetime-local" : "text";
    value.step = "1";
    value.pattern = kind.value === "shift" ? "[+\\-]?\\d+" : "\\d+";
    value.placeholder = kind.value === "shift" ? "-100" : "";
  };
  const text = () => {
    if (value.disabled) return kind.value;
    if (kind.value === "time") return `@${new Date(value.value).getTime()}`;
    return kind.value === "shift" && /^\d/.test(value.value) ? `+${value.value}` : value.value;
  };
  return { fields: [field("Reset to", kind), field("Value", value)], text };
}

/**
 * Offsets can be changed only after a preview of the same input.
 * @param {View} view
 * @param {{name: string, group: string, members: number, done: () => void}} options `name` is the command's
 */
export function resetDialog(view, { name, group, members, done }) {
  const topic = input({ placeholder: "All of the group's topics" });
  const partitions = input({
    placeholder: "All",
    pattern: "\\d+(, ?\\d+)*",
    title: "Numbers separated by commas",
  });
  const position = positionFields();
  const preview = h("div", { class: "stack" });
  const previewButton = h("button", { class: "primary" }, "Preview");
  const options = () => {
    if (partitions.value && !topic.value) throw invalid("partitions need a topic");
    const chosen = partitions.value ? `${topic.value}:${partitions.value}` : topic.value || null;
    return { group, "--topic": chosen, "--to": position.text() };
  };
  let edits = 0;
  const { form, submitButton } = formDialog({
    title: `Reset offsets of ${group}`,
    submit: "Reset offsets",
    danger: true,
    wide: true,
    content: [
      members > 0 &&
        notice(
          `The group has ${plural(members, "member")}. Stop them before you reset its offsets.`,
        ),
      fieldRow(field("Topic", topic), field("Partitions", partitions)),
      fieldRow(position.fields, previewButton),
      name === "share reset" && muted("A reset discards delivery counts and pending dead letters."),
      preview,
    ],
    async run({ submitter }) {
      if (submitter === submitButton) {
        await change(name, { ...options(), "--execute": true }, `Reset the offsets of ${group}`);
        return done();
      }
      const editsBefore = edits;
      const { result } = await command(name, options());
      if (edits === editsBefore) {
        showPlan(preview, result.offsets);
        submitButton.disabled = !view.canWrite;
      }
      return false;
    },
  });
  submitButton.disabled = true;
  form.oninput = () => {
    edits++;
    fill(preview);
    submitButton.disabled = true;
  };
}
