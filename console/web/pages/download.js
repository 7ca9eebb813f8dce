// Saves the records of a search as a file. The browser pages through them and builds the file.

import { field, fieldRow, formDialog, integerInput, invalid, select } from "../lib/dialog.js";
import { fill, h } from "../lib/dom.js";
import { count, plural, size } from "../lib/format.js";
import { muted, notice } from "../lib/widgets.js";
import { FILE_FORMATS, isTruncated } from "./record_files.js";

/** @import {Params} from "../lib/api.js" */
/** @import {View} from "../lib/view.js" */

const MAX_RECORDS = 100_000;
const MAX_FILE_BYTES = 256 << 20;
const MAX_REQUESTS = 10_000;
const MAX_NOTES = 10;
const PAGE_RECORDS = 200;
// The server returns fewer records when it keeps more bytes of each.
const VALUE_BYTES = [8 << 10, 32 << 10, 256 << 10, 2 << 20];
const KEEP_FILE_MS = 60e3;

/**
 * Yields pages until it has `wanted` records. Reads a page again if its records were cut off.
 * @param {View} view
 * @param {Params} query
 * @param {number} wanted
 */
async function* wholePages(view, query, wanted) {
  let cursor;
  for (let requests = 0, step = 0; wanted > 0 && requests < MAX_REQUESTS; requests++) {
    /** @type {import("./messages.js").RecordPage} */
    const page = await view.call("messages", {
      ...query,
      cursor,
      limit: Math.min(wanted, PAGE_RECORDS),
      value_bytes: VALUE_BYTES[step],
    });
    if (step < VALUE_BYTES.length - 1 && page.rows.some(isTruncated)) {
      step++;
      continue;
    }
    yield page;
    if (!page.more) return;
    cursor = page.cursor;
    wanted -= page.rows.length;
    if (step > 0 && page.rows.every(({ value }) => (value?.size ?? 0) <= VALUE_BYTES[step - 1]))
      step--;
  }
}

/** @param {string} name @param {Blob} file */
function save(name, file) {
  const url = URL.createObjectURL(file);
  h("a", { href: url, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(url), KEEP_FILE_MS);
}

/**
 * @param {View} view
 * @param {Params} query
 */
export function downloadDialog(view, query) {
  const format = select({ jsonl: "JSON lines", csv: "CSV" });
  const limit = integerInput({ value: 1000, required: true });
  const progress = h("div", { class: "stack", role: "status" });
  const run = async () => {
    const [wanted, topic, extension] = [Number(limit.value), String(query.topic), format.value];
    if (wanted < 1 || wanted > MAX_RECORDS)
      throw invalid(
        `a file holds 1 to ${count(MAX_RECORDS)} records; barnabas consume has no limit`,
      );
    fill(progress);
    const { type, start, line } = FILE_FORMATS[extension];
    const parts = [new Blob([start])];
    const notes = new Set();
    let [records, bytes, truncated, more] = [0, 0, 0, false];
    for await (const page of wholePages(view, query, wanted)) {
      if (!progress.isConnected) return false;
      const part = new Blob(page.rows.map((record) => line(topic, record)));
      parts.push(part);
      records += page.rows.length;
      bytes += part.size;
      truncated += page.rows.filter(isTruncated).length;
      more = page.more;
      for (const note of page.notes) if (notes.size < MAX_NOTES) notes.add(note);
      fill(
        progress,
        muted(`${plural(records, "record")} so far, ${count(page.remaining)} not searched yet`),
      );
      if (bytes >= MAX_FILE_BYTES) break;
    }
    // Every note is about records that the server could not read.
    const isPartial = more || truncated > 0 || notes.size > 0;
    const saved = `Saved ${plural(records, "record")} (${size(bytes)}).`;
    save(`${topic}${isPartial ? ".partial" : ""}.${extension}`, new Blob(parts, { type }));
    fill(
      progress,
      isPartial ? notice(`The file is incomplete. ${saved}`) : notice(saved, "good"),
      more && notice("The download reached a limit before the end of the search."),
      truncated > 0 &&
        notice(`Too large to save whole, and marked as truncated: ${plural(truncated, "record")}.`),
      [...notes].map((note) => notice(note)),
    );
    return false;
  };
  formDialog({
    title: "Download records",
    submit: "Download",
    content: [
      muted("The file has the records of this search, in its order."),
      fieldRow(field("Format", format), field("At most", limit)),
      progress,
    ],
    run,
  });
}
