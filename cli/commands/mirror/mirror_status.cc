// barnabas mirror list and status.

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "cli/commands/mirror/mirror_options.h"
#include "cli/commands/table.h"
#include "cli/output/duration.h"

namespace barnabas::cli {
namespace {

struct LagTexts {
  std::string records = "-", time = "-", eta = "-";
};

// A lower bound of 0 says nothing.
LagTexts lag_texts(const proto::MirrorView& mirror, const proto::MirrorProgress& progress) {
  const int64_t records = progress.lag_records();
  if (!client::is_lag_lower_bound(progress, mirror.state() == "paused")) {
    return {number_text(records), age_text(progress.lag_ms()), age_text(progress.eta_ms())};
  }
  return {records > 0 ? absl::StrCat(">=", records) : "unknown",
          age_text(progress.lag_ms() > 0 ? progress.lag_ms() : -1), "-"};
}

Table mirrors_table(const Output& output, const std::vector<proto::MirrorView>& mirrors) {
  Table table({{"mirror"},
               {"state"},
               {"source"},
               {"mirrored", Align::kRight},
               {"promoted", Align::kRight},
               {"lag", Align::kRight},
               {"lag time", Align::kRight},
               {"eta", Align::kRight},
               {"rate", Align::kRight},
               {"note"}});
  for (const proto::MirrorView& mirror : mirrors) {
    const proto::MirrorProgress& progress = mirror.progress();
    const bool copies = mirror.state() != "promoted";
    std::string note;
    if (progress.stopped() > 0) {
      note = counted(progress.stopped(), "stopped partition", "stopped partitions");
    } else if (!mirror.problems().empty()) {
      note = counted(mirror.problems_size(), "problem", "problems");
    } else if (progress.unknown() > 0) {
      note = "lag unknown in " + counted(progress.unknown(), "partition", "partitions");
    } else if (mirror.state() == "running" && !mirror.discovered()) {
      note = "looking for topics";
    }
    const LagTexts lag = copies ? lag_texts(mirror, progress) : LagTexts();
    table.add({mirror.name(), mirror.state(), mirror.settings().bootstrap(),
               absl::StrCat(mirror.mirrored_topics()), absl::StrCat(mirror.promoted_topics()),
               lag.records, lag.time, lag.eta,
               copies ? output.size(mirror.bytes_per_second()) + "/s" : "-", note});
  }
  return table;
}

Table mirrored_topics_table(const proto::MirrorView& mirror) {
  Table table({{"topic"},
               {"state"},
               {"lag", Align::kRight},
               {"lag time", Align::kRight},
               {"eta", Align::kRight}});
  for (const proto::MirroredTopic& topic : mirror.topics()) {
    const LagTexts lag = topic.promoted() ? LagTexts() : lag_texts(mirror, topic.progress());
    table.add({topic.name(), client::state_of(topic), lag.records, lag.time, lag.eta});
  }
  return table;
}

Table mirrored_partitions_table(const proto::MirrorView& mirror) {
  Table table({{"partition"},
               {"state"},
               {"end", Align::kRight},
               {"source end", Align::kRight},
               {"lag", Align::kRight},
               {"lag time", Align::kRight},
               {"open transactions", Align::kRight},
               {"note"}});
  for (const proto::MirroredTopic& topic : mirror.topics()) {
    for (const proto::MirroredPartition& one : topic.partitions()) {
      proto::MirrorProgress progress;
      progress.set_partitions(1);
      progress.set_lag_records(client::lag_records_of(one));
      progress.set_lag_ms(one.lag_ms());
      table.add({absl::StrCat(topic.name(), ":", one.index()), one.state(), number_text(one.end()),
                 number_text(one.source_end()),
                 progress.lag_records() < 0 ? "-" : lag_texts(mirror, progress).records,
                 age_text(client::lag_ms_of(one)),
                 one.open_transactions() > 0 ? absl::StrCat(one.open_transactions()) : "",
                 one.cause().empty() ? one.problem() : one.cause()});
    }
  }
  return table;
}

std::string mirror_settings_line(const Output& output, const proto::MirrorView& mirror) {
  const proto::MirrorSettings& settings = mirror.settings();
  std::string line = "mirror " + mirror.name();
  const auto add = [&](const char* label, const std::string& value) {
    if (!value.empty()) absl::StrAppend(&line, "   ", label, " ", value);
  };
  add("topics", settings.topics());
  add("exclude", settings.exclude());
  add("groups", settings.groups());
  add("prefix", settings.prefix());
  add("source config", settings.source_config());
  add("throttle", settings.throttle() > 0 ? output.size(settings.throttle()) + "/s" : "");
  add("ACLs", settings.acls() ? "copied" : "");
  if (mirror.state() == "running") {
    add("offsets of", counted(mirror.copied_groups(), "group", "groups"));
  }
  if (mirror.local_groups() > 0) {
    add("consuming here:", counted(mirror.local_groups(), "group", "groups"));
  }
  if (mirror.unchecked_partitions() > 0) {
    add("not checked for late writes:",
        counted(mirror.unchecked_partitions(), "partition", "partitions"));
  }
  return escape_text(line);
}

void print_mirror_details(const Output& output, const proto::MirrorView& mirror, bool partitions) {
  output.out << '\n' << mirror_settings_line(output, mirror) << '\n';
  if (!mirror.topics().empty()) {
    output.print(partitions ? mirrored_partitions_table(mirror) : mirrored_topics_table(mirror));
  }
  for (const std::string& problem : mirror.problems()) {
    output.out << output.painted("problem: " + escape_text(problem), kRed) << '\n';
  }
  for (const std::string& warning : mirror.warnings()) {
    output.out << output.painted("warning: " + escape_text(warning), kYellow) << '\n';
  }
}

void print_mirrors(const Output& output, const std::vector<proto::MirrorView>& mirrors,
                   MirrorDetail detail) {
  if (output.data()) return output.print_data(client::mirrors_json(mirrors, detail), "mirrors");
  if (mirrors.empty()) {
    return output.note("no mirrors; barnabas mirror create NAME --from HOST:PORT creates one");
  }
  output.print(mirrors_table(output, mirrors));
  if (detail == MirrorDetail::kSummary) return;
  for (const proto::MirrorView& mirror : mirrors) {
    print_mirror_details(output, mirror, detail == MirrorDetail::kPartitions);
  }
}

}  // namespace

void define_mirror_list(Command& command) {
  command.watchable = true;
  command.run = [](const Context& context) {
    ASSIGN_OR_FAIL(context.output, const auto mirrors,
                   client::describe_mirrors(context.client, "", MirrorDetail::kSummary));
    print_mirrors(context.output, mirrors, MirrorDetail::kSummary);
    return 0;
  };
}

void define_mirror_status(Command& command) {
  auto& name = command.store<std::string>();
  auto& partitions = command.store<bool>();
  command.watchable = true;
  command.option("mirror", name, "Mirror name (default: all)");
  command.option("--partitions", partitions, "Show each partition");
  command.run = [&](const Context& context) {
    const MirrorDetail detail = partitions ? MirrorDetail::kPartitions : MirrorDetail::kTopics;
    ASSIGN_OR_FAIL(context.output, const auto mirrors,
                   client::describe_mirrors(context.client, name, detail));
    print_mirrors(context.output, mirrors, detail);
    return std::ranges::any_of(mirrors, client::has_problems) ? kStatusDegraded : kStatusHealthy;
  };
}

}  // namespace barnabas::cli
