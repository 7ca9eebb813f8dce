// JSON without the loss of digits that JSON.parse() causes in 64-bit integers.

/** @typedef {number | string} Int64 A string if a number could not hold it. */

const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|[{}[\],:]|[^\s"{}[\],:]+/g;
const MAX_INDENT = 32;

/**
 * Parses integers of 16 digits or more as strings.
 * @param {string} text
 * @returns {any}
 */
export function parseJson(text) {
  return JSON.parse(
    text.replace(TOKEN, (token) => (/^-?\d{16,}$/.test(token) ? `"${token}"` : token)),
  );
}

/** @param {string} text */
export function isJson(text) {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/**
 * Indents valid JSON, and leaves every token as it is.
 * @param {string} text
 * @returns {{kind: "key" | "string" | "literal" | "plain", text: string}[]}
 */
export function indentJson(text) {
  /** @type {string[]} */
  const tokens = text.match(TOKEN) ?? [];
  let depth = 0;
  const newLine = () => "\n" + "  ".repeat(Math.min(depth, MAX_INDENT));
  return tokens.map((token, index) => {
    const [before, after] = [tokens[index - 1], tokens[index + 1]];
    if (token === "{" || token === "[") {
      depth++;
      return { kind: "plain", text: after === "}" || after === "]" ? token : token + newLine() };
    }
    if (token === "}" || token === "]") {
      depth--;
      return { kind: "plain", text: before === "{" || before === "[" ? token : newLine() + token };
    }
    if (token === ",") return { kind: "plain", text: token + newLine() };
    if (token === ":") return { kind: "plain", text: ": " };
    if (!token.startsWith('"')) return { kind: "literal", text: token };
    return { kind: after === ":" ? "key" : "string", text: token };
  });
}
