// Records as the lines of a JSON lines or CSV file.

import { decodeField } from "../lib/bytes.js";
import { shownField } from "./record.js";

/** @import {Field} from "../lib/bytes.js" */
/** @import {KafkaRecord} from "./record.js" */

const CSV_COLUMNS = ["key", "value", "key_base64", "value_base64"];
const FORMULA_START = /^(['\t\r\n]|\s*[=+\-@＝＋－＠])/;
// Numbers, amounts, dates, times and booleans.
const CONVERTIBLE = /^([$€£(.]?\d[\d\s.,:/%)e+-]*([ap]m)?|true|false)$/i;
const MONTH_AND_NUMBER =
  /^(?=.*\d)[\d /-]*(jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)[a-z]{0,6}[\d ,/-]*$/i;
// A spreadsheet shows these as they are written.
const PLAIN_NUMBER = /^(?=.{1,11}$)(0|[1-9]\d*)(\.\d*[1-9])?$/;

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
 * A leading apostrophe keeps a spreadsheet from running a formula, or from making an id a number or
 * date. Text that starts with one gets a second, so a program can always remove the first.
 * @param {string | null | undefined} text
 */
function csvCell(text) {
  if (text === null || text === undefined) return "";
  const isConverted = CONVERTIBLE.test(text.trim()) || MONTH_AND_NUMBER.test(text);
  const needsMark = FORMULA_START.test(text) || (isConverted && !PLAIN_NUMBER.test(text));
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
