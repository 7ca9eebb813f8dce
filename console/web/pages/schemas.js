// The subjects of the schema registry, and one subject with its versions and their differences.

import { field, select } from "../lib/dialog.js";
import { fill, h } from "../lib/dom.js";
import { capitalize } from "../lib/format.js";
import { indentJson } from "../lib/json.js";
import { filterBox, pagedList, table, toolbar } from "../lib/table.js";
import { href } from "../lib/view.js";
import { emptyState, errorBox, link, notice, pageHeader, section, stats } from "../lib/widgets.js";

/** @import {Page} from "../lib/api.js" */
/** @import {View} from "../lib/view.js" */
/** @typedef {{subject: string, version?: number, id?: number, type?: string}} SubjectRow */
/** @typedef {{direction: string, reader: string, writer: string, path: string, explanation: string}} Break */
/**
 * @typedef {object} Version
 * @property {string} subject
 * @property {number} version
 * @property {number} id
 * @property {string} schemaType
 * @property {string} schema
 * @property {{name: string, subject: string, version: number}[]} references
 * @property {string} [metadata] JSON
 * @property {string} [ruleSet] JSON
 * @property {boolean} deleted
 * @property {number[]} versions the subject's live ones
 * @property {string} compatibility empty if the user may not see it
 * @property {string} mode
 */

// Each row costs the registry a request.
const LIST_POLL_MS = 15_000;
/** @type {Record<string, string>} */
const LINE_CLASSES = { "+": "good", "-": "bad", "@": "muted" };

function noRegistry() {
  return emptyState("No schema registry", [
    "Set ",
    h("code", {}, "schema.registry.listener=HOST:PORT"),
    " on a broker, or run ",
    h("code", {}, "barnabas dev --registry"),
    ". For another registry, start the console with ",
    h("code", {}, "--registry URL"),
    ".",
  ]);
}

/** @param {View} view */
export function schemasPage(view) {
  let hasRegistry = true;
  const list = pagedList(view, {
    call: "subjects",
    interval: LIST_POLL_MS,
    loaded: (/** @type {Page<SubjectRow> & {registry: string | null}} */ { registry }) => {
      hasRegistry = registry !== null;
    },
    table: ({ rows }) =>
      table(rows, [
        ["Subject", ({ subject }) => link(href(["schemas", subject]), subject), "name"],
        ["Type", ({ type }) => type],
        ["Latest version", ({ version }) => version, "number"],
        ["Id", ({ id }) => id, "number"],
      ]),
    empty: () =>
      hasRegistry
        ? emptyState("No subjects", "A subject appears when its first schema is registered.")
        : noRegistry(),
  });
  return [
    pageHeader("Schemas"),
    toolbar(filterBox(view, "Filter subjects", list.refresh)),
    list.node,
  ];
}

/**
 * @param {Break[]} breaks
 * @param {"backward" | "forward"} direction
 */
function breaksNotice(breaks, direction) {
  const found = breaks.filter((one) => one.direction === direction);
  if (found.length === 0) return notice(`${capitalize(direction)} compatible`, "good");
  const { reader, writer } = found[0];
  const items = found.map(({ path, explanation }) =>
    h("li", {}, path && [h("code", {}, path), ": "], explanation),
  );
  return notice([
    h(
      "strong",
      {},
      `Not ${direction} compatible: ${reader} cannot read all records written with ${writer}`,
    ),
    h("ul", {}, items),
  ]);
}

/**
 * @param {View} view
 * @param {string} subject
 * @param {number} from
 * @param {number} to
 */
async function differences(view, subject, from, to) {
  const title = `Changes from version ${from} to ${to}`;
  try {
    /** @type {{lines: string[], breaks: Break[]}} */
    const { lines, breaks } = await view.call("schema-diff", { subject, from, to });
    const rows = lines.map((line) =>
      h("div", { class: LINE_CLASSES[line[0]] }, line.replace(/^@/, "… ")),
    );
    return section(
      title,
      breaksNotice(breaks, "backward"),
      breaksNotice(breaks, "forward"),
      rows.length > 0 ? h("pre", { class: "schema", tabindex: 0 }, rows) : "No differences",
    );
  } catch (error) {
    return section(title, errorBox(error));
  }
}

/**
 * @param {string} label
 * @param {number[]} numbers
 * @param {number} chosen
 * @param {(number: string) => void} choose
 */
function versionBox(label, numbers, chosen, choose) {
  const box = select(Object.fromEntries([...numbers, chosen].map((n) => [n, `${n}`])), `${chosen}`);
  box.onchange = () => choose(box.value);
  return field(label, box);
}

/**
 * @param {string} title
 * @param {string | undefined} text
 */
function textSection(title, text) {
  return text && section(title, h("pre", { class: "schema", tabindex: 0 }, text));
}

/** @param {string | undefined} json */
function indented(json) {
  return indentJson(json ?? "")
    .map(({ text }) => text)
    .join("");
}

/** @param {View} view */
async function versionDetails(view) {
  /** @type {Version} */
  const shown = await view.call("subject", { subject: view.path[1], version: view.get("version") });
  const { subject, version, versions, references } = shown;
  const others = versions.filter((number) => number !== version);
  const other = Number(view.get("compare")) || others.filter((number) => number < version).at(-1);
  /** @param {Record<string, string>} query */
  const go = (query) => (location.hash = href(view.path, query));
  return [
    stats([
      ["Type", shown.schemaType],
      ["Id", shown.id],
      ["Compatibility", shown.compatibility || "unknown"],
      ["Mode", shown.mode || "unknown"],
    ]),
    toolbar(
      versionBox("Version", versions, version, (number) => go({ version: number })),
      other &&
        versionBox("Compare with", others, other, (compare) =>
          go({ version: `${version}`, compare }),
        ),
    ),
    shown.deleted && notice("This version is soft-deleted. Its records can still be decoded."),
    other && (await differences(view, subject, Math.min(other, version), Math.max(other, version))),
    textSection(`Schema of version ${version}`, shown.schema),
    references.length > 0 &&
      section(
        "References",
        table(references, [
          ["Name", ({ name }) => name, "name"],
          [
            "Subject",
            (row) =>
              link(href(["schemas", row.subject], { version: `${row.version}` }), row.subject),
            "name",
          ],
          ["Version", (row) => row.version, "number"],
        ]),
      ),
    textSection("Metadata", indented(shown.metadata)),
    textSection("Rules", indented(shown.ruleSet)),
  ];
}

/** @param {View} view */
export function subjectPage(view) {
  // Loaded once, because a version never changes.
  const body = h("div", { class: "stack" }, h("p", { class: "loading" }, "Loading…"));
  versionDetails(view).then(
    (content) => fill(body, content),
    (error) => fill(body, errorBox(error)),
  );
  return [pageHeader(view.path[1], { parent: link(href(["schemas"]), "Schemas") }), body];
}
