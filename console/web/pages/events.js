import { EVENT_POLL_MS, eventBadge, eventDetails, eventFeed } from "../lib/event_feed.js";
import { dateTime } from "../lib/format.js";
import { filterBox, table, toolbar } from "../lib/table.js";
import { emptyState, notice, pageHeader } from "../lib/widgets.js";

/** @param {import("../lib/view.js").View} view */
export function eventsPage(view) {
  const list = view.live(
    eventFeed(view),
    ({ rows, gap }) => {
      const filter = (view.get("filter") ?? "").toLowerCase();
      const shown = rows.filter((row) =>
        `${eventBadge(row.event).textContent} ${eventDetails(row).textContent}`
          .toLowerCase()
          .includes(filter),
      );
      if (shown.length === 0)
        return emptyState(filter ? "No recent event matches the filter" : "No recent events");
      return [
        gap && notice("Some events are missing: the active controller no longer had them."),
        table(shown, [
          ["Time", ({ event }) => dateTime(event.time_ms), "fit muted"],
          ["Event", ({ event }) => eventBadge(event), "fit"],
          ["Details", eventDetails, "name"],
        ]),
      ];
    },
    EVENT_POLL_MS,
  );
  return [pageHeader("Events"), toolbar(filterBox(view, "Filter events", list.refresh)), list.node];
}
