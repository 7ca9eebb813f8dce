// The search form of the Messages tab. It keeps its values in the URL.

import { checkbox, field, input, select } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { dateTime } from "../lib/format.js";
import { FORMATS } from "./record.js";

/**
 * @param {import("../lib/view.js").View} view
 * @param {{search: () => void, redraw: () => void}} handlers
 */
export function messageForm(view, { search, redraw }) {
  const from = select(
    { newest: "Newest", oldest: "Oldest", offset: "Offset", time: "Time" },
    view.get("from"),
  );
  const at = view.get("at") ?? "";
  const offset = input({
    inputmode: "numeric",
    pattern: "\\d+",
    required: true,
    value: from.value === "offset" ? at : "",
  });
  const time = input({ type: "datetime-local", step: "any", required: true });
  time.value =
    from.value === "time"
      ? dateTime(at).replace(" ", "T")
      : dateTime(Date.now() - 3600e3)
          .slice(0, 16)
          .replace(" ", "T");
  const partition = input({
    type: "number",
    min: 0,
    placeholder: "All",
    class: "short",
    value: view.get("partition"),
  });
  const filter = input({ type: "search", placeholder: "Text to find", value: view.get("filter") });
  const where = select(
    { any: "Anywhere", key: "Key", value: "Value", headers: "Headers" },
    view.get("field"),
  );
  const format = select(FORMATS, view.get("format"));
  const regex = input({ type: "checkbox", checked: view.get("regex") === "true" });
  const uncommitted = input({ type: "checkbox", checked: view.get("uncommitted") === "true" });
  const tail = input({ type: "checkbox", role: "switch", checked: view.get("tail") === "true" });
  const [offsetField, timeField] = [field("Offset", offset), field("Time", time)];

  const showFields = () => {
    offset.disabled = offsetField.hidden = from.value !== "offset";
    time.disabled = timeField.hidden = from.value !== "time";
  };
  const form = h(
    "form",
    { class: "card search", role: "search" },
    h(
      "div",
      { class: "toolbar" },
      field("Start at", from),
      offsetField,
      timeField,
      field("Partition", partition),
      field("Filter", filter),
      field("Search in", where),
      field("View as", format),
      h("button", {}, "Search"),
    ),
    h(
      "div",
      { class: "toolbar" },
      checkbox("Live tail", tail),
      checkbox("Regular expression", regex),
      checkbox("Include uncommitted", uncommitted),
    ),
  );
  form.onsubmit = (event) => {
    event.preventDefault();
    view.set({
      from: from.value === "newest" ? "" : from.value,
      at:
        from.value === "offset"
          ? offset.value
          : from.value === "time"
            ? String(new Date(time.value).getTime())
            : "",
      partition: partition.value,
      filter: filter.value,
      field: where.value === "any" ? "" : where.value,
      regex: regex.checked ? "true" : "",
      uncommitted: uncommitted.checked ? "true" : "",
      tail: tail.checked ? "true" : "",
    });
    search();
  };
  from.onchange = () => {
    tail.checked &&= from.value === "newest";
    showFields();
    if (from.value !== "offset") form.requestSubmit();
  };
  tail.onchange = () => {
    if (!tail.checked) return view.set({ tail: "" });
    from.value = "newest";
    showFields();
    form.requestSubmit();
  };
  format.onchange = () => {
    view.set({ format: format.value === "auto" ? "" : format.value });
    redraw();
  };
  for (const control of [where, regex, uncommitted]) control.onchange = () => form.requestSubmit();
  showFields();
  return form;
}
