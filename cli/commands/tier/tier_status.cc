// barnabas tier status.

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>

#include "cli/commands/table.h"
#include "cli/output/duration.h"
#include "cli/output/json_text.h"
#include "client/operations/partition_logs.h"
#include "client/operations/tiers.h"
#include "common/metrics/conditions.h"

namespace barnabas::cli {
namespace {

// Of one partition, or the sums of a topic. -1: not known.
struct TierFigures {
  int64_t tiered_records = 0;
  int64_t tiered_bytes = 0;
  int64_t local_records = 0;
  int64_t not_uploaded = 0;
  int64_t imported_records = 0;
  int64_t importing = 0;  // partitions

  static TierFigures of(const proto::PartitionView& partition, const client::PartitionLog& log) {
    const proto::TierView& tier = partition.tier();
    const auto to_end = [&](int64_t from) {
      return log.end < 0 || from < 0 ? -1 : std::max<int64_t>(0, log.end - from);
    };
    return {.tiered_records = tier.end() - tier.start(),
            .tiered_bytes = tier.bytes(),
            .local_records = to_end(log.local_start),
            .not_uploaded = to_end(std::max(tier.end(), log.start)),
            .imported_records = std::max<int64_t>(0, tier.foreign_end() - tier.start()),
            .importing = client::awaits_import(partition) ? 1 : 0};
  }

  void add(const TierFigures& other) {
    for (const auto field :
         {&TierFigures::tiered_records, &TierFigures::tiered_bytes, &TierFigures::local_records,
          &TierFigures::not_uploaded, &TierFigures::imported_records, &TierFigures::importing}) {
      const int64_t part = other.*field;
      int64_t& sum = this->*field;
      sum = sum < 0 || part < 0 || part > INT64_MAX - sum ? -1 : sum + part;
    }
  }

  Json json() const {
    return {{"tiered_records", number_or_null(tiered_records)},
            {"tiered_bytes", number_or_null(tiered_bytes)},
            {"local_records", number_or_null(local_records)},
            {"not_uploaded", number_or_null(not_uploaded)},
            {"imported_records", number_or_null(imported_records)},
            {"waiting_for_import", importing > 0}};
  }

  std::string note() const {
    std::vector<std::string> parts;
    if (importing > 0) parts.emplace_back("waiting for import");
    if (imported_records > 0) {
      parts.push_back(counted(imported_records, "record", "records") + " in imported objects");
    }
    return absl::StrJoin(parts, "; ");
  }
};

class TierStatusReport {
 public:
  explicit TierStatusReport(const Output& output) : output_(output) {}

  void add(const proto::TopicView& topic, client::PartitionLogs& logs) {
    TierFigures sum;
    Json partitions = Json::array();
    for (const proto::PartitionView& partition : topic.partitions()) {
      const client::PartitionLog& log = logs.logs[{topic.name(), partition.index()}];
      const TierFigures figures = TierFigures::of(partition, log);
      sum.add(figures);
      const proto::TierView& tier = partition.tier();
      partitions_.add({absl::StrCat(topic.name(), ":", partition.index()),
                       number_text(log.start < 0 ? tier.start() : log.start),
                       number_text(tier.end()), output_.size(tier.bytes()),
                       number_text(log.local_start), number_text(log.end),
                       number_text(figures.not_uploaded), figures.note()});
      Json row{{"partition", partition.index()},
               {"start", log.start < 0 ? tier.start() : log.start},
               {"tiered_end", tier.end()},
               {"local_start", number_or_null(log.local_start)},
               {"end", number_or_null(log.end)}};
      row.update(figures.json());
      partitions.push_back(client::packed(row));
    }
    topics_.add({topic.name(), absl::StrCat(topic.partitions_size()),
                 number_text(sum.tiered_records), output_.size(sum.tiered_bytes),
                 number_text(sum.local_records), number_text(sum.not_uploaded), sum.note()});
    Json row{{"topic", topic.name()}};
    row.update(sum.json());
    row["partitions"] = std::move(partitions);
    topics_json_.push_back(client::packed(row));
  }

  void add(const proto::BrokerView& broker) {
    for (const proto::NodeCondition& condition : broker.conditions()) {
      if (!condition.name().starts_with("tiered_")) continue;
      conditions_json_.push_back(
          {{"broker", broker.id()}, {"name", condition.name()}, {"detail", condition.detail()}});
      const std::string what =
          absl::StrCat("broker ", broker.id(), ": ", condition.name(), ": ", condition.detail());
      absl::StrAppend(&conditions_, "  - ", output_.painted(escape_text(what), kYellow), "\n");
      if (const ConditionType* type = find_condition_type(condition.name())) {
        absl::StrAppend(&conditions_, "    ", type->meaning, "; ", type->fix, "\n");
      }
    }
  }

  int print(bool by_partition) const {
    if (output_.data()) {
      output_.print_data(Json{{"topics", topics_json_}, {"conditions", conditions_json_}},
                         "topics");
    } else {
      if (topics_json_.empty()) {
        output_.note("no topic sets remote.storage.enable=true");
      } else {
        output_.print(by_partition ? partitions_ : topics_);
      }
      output_.out << conditions_;
    }
    return conditions_json_.empty() ? client::kStatusHealthy : client::kStatusDegraded;
  }

 private:
  const Output& output_;
  Table topics_{{{"topic"},
                 {"partitions", Align::kRight},
                 {"tiered records", Align::kRight},
                 {"tiered size", Align::kRight},
                 {"local records", Align::kRight},
                 {"not uploaded", Align::kRight},
                 {"note"}}};
  Table partitions_{{{"partition"},
                     {"start", Align::kRight},
                     {"tiered end", Align::kRight},
                     {"tiered size", Align::kRight},
                     {"local start", Align::kRight},
                     {"end", Align::kRight},
                     {"not uploaded", Align::kRight},
                     {"note"}}};
  std::string conditions_;
  Json topics_json_ = Json::array();
  Json conditions_json_ = Json::array();
};

int tier_status(const Context& context, const std::vector<std::string>& names) {
  const Output& output = context.output;
  ASSIGN_OR_FAIL(output, const auto topics, client::tiered_topics(context.client, names));
  ASSIGN_OR_FAIL(output, const auto cluster,
                 context.client.describe_cluster("ask for the brokers' conditions"));
  std::set<TopicPartition> served;
  for (const proto::TopicView& topic : topics) {
    for (const proto::PartitionView& partition : topic.partitions()) {
      if (client::is_served(partition)) served.insert({topic.name(), partition.index()});
    }
  }
  client::PartitionLogs logs = client::look_at_logs(context.brokers, served, served);
  TierStatusReport report(output);
  for (const proto::TopicView& topic : topics) report.add(topic, logs);
  for (const proto::BrokerView& broker : cluster.brokers()) report.add(broker);
  const int exit = report.print(/*by_partition=*/!names.empty());
  const bool incomplete = std::ranges::any_of(
      served, [&](const TopicPartition& one) { return logs.logs[one].local_start < 0; });
  if (incomplete && !logs.missing.empty() && !output.data()) {
    output.note("local offsets are not shown: " + logs.missing);
  }
  return exit;
}

}  // namespace

void define_tier_status(Command& command) {
  auto& names = command.store<std::vector<std::string>>();
  command.watchable = true;
  command.broker_timeout = std::chrono::seconds(2);
  command.option("-t,--topic", names, "Show each partition of this topic; repeatable");
  command.run = [&](const Context& context) { return tier_status(context, names); };
}

}  // namespace barnabas::cli
