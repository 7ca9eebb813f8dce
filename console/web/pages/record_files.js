// Records as the lines of a JSON lines or CSV file.

import { decodeField } from "../lib/bytes.js";
import { shownField } from "./record.js";

/** @import {Field} from "../lib/bytes.js" */
/** @import {KafkaRecord} from "./record.js" */

const CSV_COLUMNS = ["key", "value", "key_base64", "value_base64"];

/** @param {KafkaRecord} record */
export function isTruncated(record) {
  const fields = [
    shownField(record, "key"),
    shownField(record, "value"),
    ...record.headers.flatMap(({ key, value }) => [key, value]),
  ];
  return (
    record.headers.length < record.header_count ||
    fields.some((field) => field && atob(field.base64).length < field.size)
  );
}

/**
 * Bytes that are not text get the name NAME_base64.
 * @param {string} name
 * @param {Field | null} field
 */
function named(name, field) {
  const text = field && decodeField(field).text;
  return field && text === null ? { [`${name}_base64`]: field.base64 } : { [name]: text };
}

/** @param {KafkaRecord} record */
function contents(record) {
  return {
    fields: {
      ...named("key", shownField(record, "key")),
      ...named("value", shownField(record, "value")),
    },
    headers: record.headers.map(({ key, value }) => ({
      ...named("key", key),
      ...named("value", value),
    })),
  };
}

/**
 * A leading apostrophe keeps a spreadsheet from running a formula, or from changing the digits of
 * an id. Text that starts with one gets a second, so a program can always remove the first.
 * @param {string | null | undefined} text
 */
function csvCell(text) {
  if (text === null || text === undefined) return "";
  const needsMark = /^(['\t\r\n]|\s*[=+\-@＝＋－＠]|(0\d+|\d{12,}|\d+e\d+)$)/i.test(text);
  return `"${needsMark ? "'" : ""}${text.replaceAll('"', '""')}"`;
}

/** @type {Record<string, {type: string, start: string, line: (topic: string, record: KafkaRecord) => string}>} by extension */
export const FILE_FORMATS = {
  jsonl: {
    type: "application/jsonl",
    start: "",
    line(topic, record) {
      const { fields, headers } = contents(record);
      const rest = JSON.stringify({
        ...fields,
        headers,
        truncated: isTruncated(record) || undefined,
      });
      // JSON.stringify() would quote a 64-bit integer.
      return `{"topic":${JSON.stringify(topic)},"partition":${record.partition},"offset":${record.offset},"timestamp_ms":${record.timestamp_ms},${rest.slice(1)}\n`;
    },
  },
  csv: {
    type: "text/csv",
    // Excel needs the byte order mark to read UTF-8.
    start: `\ufefftopic,partition,offset,timestamp_ms,${CSV_COLUMNS},headers,truncated\r\n`,
    line(topic, record) {
      const { fields, headers } = contents(record);
      const cells = [
        csvCell(topic),
        record.partition,
        record.offset,
        record.timestamp_ms,
        ...CSV_COLUMNS.map((name) => csvCell(fields[name])),
        csvCell(JSON.stringify(headers)),
        isTruncated(record),
      ];
      return `${cells.join(",")}\r\n`;
    },
  },
};
