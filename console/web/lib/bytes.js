// Converts the bytes of records from and to base64, text and hex.

/** @typedef {{base64: string, size: number}} Field `base64` may hold only the first bytes. */

const HEX_ROW_BYTES = 16;

/** @param {string} base64 */
function fromBase64(base64) {
  const binary = atob(base64);
  // Uint8Array.from() is many times slower, which a download would show.
  const bytes = new Uint8Array(binary.length);
  for (let i = 0; i < bytes.length; i++) bytes[i] = binary.charCodeAt(i);
  return bytes;
}

/** @param {Uint8Array} bytes */
export function toBase64(bytes) {
  return btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));
}

/**
 * Null if the bytes are not UTF-8, or have control characters other than white space.
 * @param {Uint8Array} bytes
 * @param {boolean} truncated whether the last character may be incomplete
 */
function textOf(bytes, truncated) {
  if (bytes.some((byte) => byte < 32 && byte !== 9 && byte !== 10 && byte !== 13)) return null;
  try {
    return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes, {
      stream: truncated,
    });
  } catch {
    return null;
  }
}

/** @param {Field} field */
export function decodeField(field) {
  const bytes = fromBase64(field.base64);
  const truncated = bytes.length < field.size;
  return { bytes, truncated, text: textOf(bytes, truncated) };
}

/**
 * Any bytes as text, with visible symbols for control characters.
 * @param {Uint8Array} bytes
 */
export function printable(bytes) {
  return new TextDecoder().decode(bytes).replace(/[^\P{Cc}\t\n\r]/gu, (control) => {
    const code = control.charCodeAt(0);
    return String.fromCharCode(code < 32 ? 0x2400 + code : 0xfffd);
  });
}

/** @param {Uint8Array} bytes */
export function toHex(bytes) {
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join(" ");
}

/**
 * Null if it is not pairs of hex digits. White space is ignored.
 * @param {string} text
 */
export function fromHex(text) {
  const digits = text.replace(/\s/g, "");
  if (digits.length % 2 !== 0 || /[^0-9a-f]/i.test(digits)) return null;
  return Uint8Array.from(digits.match(/../g) ?? [], (pair) => parseInt(pair, 16));
}

/** @param {Uint8Array} bytes */
export function hexDump(bytes) {
  const lines = [];
  for (let start = 0; start < bytes.length; start += HEX_ROW_BYTES) {
    const row = bytes.subarray(start, start + HEX_ROW_BYTES);
    const ascii = Array.from(row, (byte) =>
      byte >= 32 && byte < 127 ? String.fromCharCode(byte) : ".",
    );
    lines.push(
      `${start.toString(16).padStart(6, "0")}  ${toHex(row).padEnd(HEX_ROW_BYTES * 3)} ${ascii.join("")}`,
    );
  }
  return lines.join("\n");
}
