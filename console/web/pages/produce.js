import { call } from "../lib/api.js";
import { decodeField, fromHex, toBase64, toHex } from "../lib/bytes.js";
import {
  field,
  fieldRow,
  formDialog,
  input,
  integerInput,
  invalid,
  select,
} from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { isJson } from "../lib/json.js";
import { button, notice, toast } from "../lib/widgets.js";

/** @import {Field} from "../lib/bytes.js" */
/** @import {KafkaRecord} from "./record.js" */

const MAX_RECORD_BYTES = 1 << 20;
const TEXT_OR_HEX = { text: "Text", hex: "Hex" };

/**
 * An input for bytes, with a choice of their format.
 * @param {string} label
 * @param {HTMLInputElement | HTMLTextAreaElement} control
 * @param {Record<string, string>} formats
 * @param {Field | null | undefined} original
 */
function bytesField(label, control, formats, original) {
  const format = select(formats, original === null ? "null" : "text");
  if (original) {
    const { bytes, text } = decodeField(original);
    control.value = text ?? "";
    // A control changes line ends, which would change the bytes.
    if (control.value !== text) [format.value, control.value] = ["hex", toHex(bytes)];
  }
  format.onchange = () => (control.disabled = format.value === "null");
  control.disabled = format.value === "null";
  const read = () => {
    if (format.value === "null") return null;
    if (format.value === "json" && !isJson(control.value))
      throw invalid(`the ${label.toLowerCase()} is not valid JSON`);
    const bytes =
      format.value === "hex" ? fromHex(control.value) : new TextEncoder().encode(control.value);
    if (!bytes) throw invalid(`the ${label.toLowerCase()} is not pairs of hex digits`);
    if (bytes.length > MAX_RECORD_BYTES)
      throw invalid("the console produces records of up to 1 MiB");
    return toBase64(bytes);
  };
  return { fields: [field(label, control), field(`${label} format`, format)], read };
}

/** @param {KafkaRecord["headers"]} originals */
function headerFields(originals) {
  /** @type {Set<{name: HTMLInputElement, read: () => string | null}>} */
  const headers = new Set();
  const node = h("div", { class: "stack" });
  /** @param {KafkaRecord["headers"][number]} [original] */
  const add = (original) => {
    const name = input({
      required: true,
      value: original && (decodeField(original.key).text ?? ""),
    });
    const { fields, read } = bytesField(
      "Header value",
      input(),
      TEXT_OR_HEX,
      original?.value ?? undefined,
    );
    const header = { name, read };
    const remove = () => {
      headers.delete(header);
      row.remove();
    };
    const row = fieldRow(field("Header name", name), fields, button("Remove", remove));
    headers.add(header);
    node.append(row);
    return name;
  };
  originals.forEach(add);
  return {
    nodes: [
      node,
      h(
        "div",
        {},
        button("Add a header", () => add().focus(), "small"),
      ),
    ],
    read: () => ({
      header_names: [...headers].map(({ name }) => name.value),
      header_values: [...headers].map(({ read }) => read() ?? ""),
    }),
  };
}

/** @param {KafkaRecord} record */
function isCopiedExactly({ key, value, headers, header_count }) {
  const fields = [key, value, ...headers.flatMap((header) => [header.key, header.value])];
  return (
    headers.length === header_count &&
    headers.every((header) => header.value !== null) &&
    fields.every((one) => !one || !decodeField(one).truncated)
  );
}

/**
 * @param {string} topic
 * @param {() => void} done
 * @param {KafkaRecord} [original] fills the form
 */
export function produceDialog(topic, done, original) {
  const keyInput = input({ placeholder: original ? "" : "None" });
  const key = bytesField("Key", keyInput, TEXT_OR_HEX, original?.key ?? undefined);
  const valueFormats = { text: "Text", json: "JSON", hex: "Hex", null: "Null (tombstone)" };
  const value = bytesField(
    "Value",
    h("textarea", { rows: 8, spellcheck: "false" }),
    valueFormats,
    original?.value,
  );
  const partition = integerInput({ placeholder: "Chosen by the key" });
  const headers = headerFields(original?.headers ?? []);
  formDialog({
    title: `Produce to ${topic}`,
    submit: "Produce",
    wide: true,
    content: [
      original &&
        !isCopiedExactly(original) &&
        notice("This copy is not exact: the record is too large, or has a null header."),
      fieldRow(key.fields),
      value.fields[0],
      fieldRow(value.fields[1], field("Partition", partition)),
      headers.nodes,
    ],
    async run() {
      const hasKey = keyInput.value !== "" || original?.key?.size === 0;
      const record = { key: hasKey ? key.read() : null, value: value.read(), ...headers.read() };
      const written = await call("produce", {
        topic,
        partition: partition.value || null,
        ...record,
      });
      toast(`Produced to partition ${written.partition} at offset ${written.offset}`);
      done();
    },
  });
}
