// barnabas events.

#include <absl/strings/str_cat.h>
#include <absl/strings/str_format.h>

#include <algorithm>

#include "cli/commands/table.h"
#include "cli/output/record_layout.h"
#include "client/text/message_json.h"

namespace barnabas::cli {
namespace {

// Below the time after which AdminClient tries another controller.
constexpr Milliseconds kEventWait{1000};

struct EventsOptions {
  bool follow = false;
  bool only_new = false;
  std::string topic;
  std::vector<std::string> types;
  int64_t since_ms = 0;
};

std::string event_line(const proto::Event& event) {
  std::string line = absl::StrFormat("%s  %-19s", date_text(event.time_ms()), event.type());
  if (!event.topic().empty()) absl::StrAppend(&line, "  ", event.topic());
  if (event.has_partition()) absl::StrAppend(&line, "-", event.partition());
  if (event.has_broker()) absl::StrAppend(&line, "  broker ", event.broker());
  const std::string& detail = event.has_change() ? event.change() : event.detail();
  if (!detail.empty()) absl::StrAppend(&line, "  ", detail);
  if (event.has_principal()) absl::StrAppend(&line, "  by ", event.principal());
  if (!event.host().empty()) absl::StrAppend(&line, " at ", event.host());
  line.erase(line.find_last_not_of(' ') + 1);
  return escape_text(line);
}

// Prints one event of a stream, in which there is no enclosing document.
void print_event(const Output& output, const proto::Event& event) {
  if (output.format == Format::kYaml) {
    output.out << "---\n";
    output.print_data(client::message_json(event));
  } else {
    output.out << (output.data() ? client::json_text(client::message_json(event))
                                 : event_line(event))
               << '\n';
  }
}

int list_events(const Context& context, const EventsOptions& options) {
  const Output& output = context.output;
  proto::AdminRequest request;
  proto::ListEventsRequest& next = *request.mutable_list_events();
  next.set_topic(options.topic);
  next.set_from_now(options.only_new);
  for (const std::string& type : options.types) next.add_types(type);
  if (options.follow) {
    next.set_wait_ms(
        static_cast<int32_t>(std::min(kEventWait, context.common.timeout / 2).count()));
  }
  const bool one_document = output.data() && !options.follow;
  proto::ListEventsAnswer all;
  for (bool more = true; (more || options.follow) && output.out.flush();) {
    ASSIGN_OR_FAIL(output, const auto answer, context.client.call(request, "list events"));
    const proto::ListEventsAnswer& page = answer.list_events();
    if (page.gap()) {
      all.set_gap(true);
      output.err << "warning: some events are missing; the active controller no longer has them\n";
    }
    for (const proto::Event& event : page.events()) {
      if (event.time_ms() < options.since_ms) continue;
      if (one_document) {
        *all.add_events() = event;
      } else {
        print_event(output, event);
      }
    }
    next.set_page_token(page.next_page_token());
    more = page.more();
  }
  all.set_next_page_token(next.page_token());
  if (one_document) output.print_data(client::message_json(all), "events");
  return 0;
}

}  // namespace

void define_events(Command& command) {
  auto& options = command.store<EventsOptions>();
  auto& since = command.store<std::string>();
  command.option("-f,--follow", options.follow, "Keep printing events as they happen");
  command.option("--new", options.only_new, "Skip past events; implies --follow");
  command.option("--since", since, "Skip events before this time: -5m, or 2026-11-20T14:00 (UTC)");
  command.option("--topic", options.topic, "Only events of this topic");
  command.option("--type", options.types, "Only this type, such as leader_changed; repeatable");
  command.validate([&](const Input& input) -> Result<void> {
    options.follow |= options.only_new;
    if (since.empty()) return {};
    const std::optional<int64_t> time = parse_time(since, input.now_ms);
    if (!time.has_value()) {
      return usage_problem("--since " + since, "it is not a time",
                           "--since=-5m, or --since 2026-11-20T14:00");
    }
    options.since_ms = *time;
    return {};
  });
  command.reports_progress = true;
  command.run = [&](const Context& context) { return list_events(context, options); };
}

}  // namespace barnabas::cli
