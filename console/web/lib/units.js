// An input for a time or a size, with a choice of its unit.

import { field, fieldRow, input, invalid, select } from "./dialog.js";

/** @typedef {Record<string, bigint>} Units from the smallest up */

/** @type {Units} */
export const TIME_UNITS = {
  milliseconds: 1n,
  seconds: 1000n,
  minutes: 60_000n,
  hours: 3_600_000n,
  days: 86_400_000n,
};
/** @type {Units} */
export const SIZE_UNITS = {
  bytes: 1n,
  KiB: 1n << 10n,
  MiB: 1n << 20n,
  GiB: 1n << 30n,
  TiB: 1n << 40n,
};

/**
 * read() returns the amount in the smallest unit, "-1" for unlimited, and "" if it is empty.
 * @param {string} label
 * @param {Units} units
 * @param {{unit?: string, value?: string, placeholder?: string, unlimited?: boolean}} options
 */
export function amountField(label, units, { unit, value, placeholder, unlimited }) {
  const names = [...Object.keys(units), ...(unlimited ? ["unlimited"] : [])];
  const amount = input({ value, placeholder });
  const choice = select(Object.fromEntries(names.map((name) => [name, name])), unit);
  choice.ariaLabel = `${label} unit`;
  choice.onchange = () => (amount.disabled = choice.value === "unlimited");
  const read = () => {
    const text = amount.disabled ? "-1" : amount.value.trim();
    // Negative values have special meanings, and no unit.
    if (/^(-\d+)?$/.test(text)) return text;
    const [, whole, fraction = ""] = /^(\d*)(?:\.(\d+))?$/.exec(text) ?? [];
    if (whole === undefined) throw invalid(`${label} must be a number, such as 7 or 1.5`);
    // Rounds up, so that a small retention does not become 0.
    const scale = 10n ** BigInt(fraction.length);
    return String((BigInt(whole + fraction) * units[choice.value] + scale - 1n) / scale);
  };
  return { node: fieldRow(field(label, amount), field("Unit", choice)), read };
}
