// Numbers, sizes and times as text. Null and undefined mean "unknown".

/** @import {Int64} from "./json.js" */
/** @typedef {Int64 | null | undefined} Amount */

export const UNKNOWN = "–";

/** @param {Amount} value */
export function count(value) {
  return value === null || value === undefined ? UNKNOWN : BigInt(value).toLocaleString("en-US");
}

/**
 * Without separators, so that it can be copied.
 * @param {Amount} value
 */
export function offset(value) {
  return String(value ?? UNKNOWN);
}

/**
 * @param {Int64} value
 * @param {string} noun
 */
export function plural(value, noun) {
  return `${count(value)} ${noun}${Number(value) === 1 ? "" : "s"}`;
}

/** @param {Amount} value */
export function size(value) {
  if (value === null || value === undefined) return UNKNOWN;
  const units = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];
  let amount = Number(value);
  let unit = 0;
  for (; amount >= 1024 && unit < units.length - 1; unit++) amount /= 1024;
  return `${amount.toFixed(unit > 0 && amount < 100 ? 1 : 0)} ${units[unit]}`;
}

/** @param {Amount} value milliseconds */
export function duration(value) {
  const ms = Number(value ?? -1);
  if (ms < 0) return UNKNOWN;
  if (ms === 0) return "0 s";
  if (ms < 1000) return `${ms} ms`;
  if (ms < 120e3) return `${(ms / 1e3).toFixed(ms < 10e3 ? 1 : 0)} s`;
  if (ms < 7200e3) return `${Math.round(ms / 60e3)} min`;
  if (ms < 172800e3) return `${Math.round(ms / 3600e3)} h`;
  return `${Math.round(ms / 86400e3)} days`;
}

/**
 * "2026-11-20 14:00:05.250", in the browser's time zone.
 * @param {Int64} value milliseconds since 1970
 */
export function dateTime(value) {
  const ms = Number(value);
  if (ms < 0) return UNKNOWN;
  const local = new Date(ms - new Date(ms).getTimezoneOffset() * 60e3);
  // A producer can set any timestamp.
  return local.getUTCFullYear() <= 9999
    ? local.toISOString().slice(0, -1).replace("T", " ")
    : String(value);
}

/** @param {Int64} value milliseconds since 1970 */
export function timeOfDay(value) {
  return dateTime(value).slice(11, 19);
}

/** @param {string} text */
export function capitalize(text) {
  return text.charAt(0).toUpperCase() + text.slice(1);
}
