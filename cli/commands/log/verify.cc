// barnabas verify.

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "cli/commands/log/replica_comparison.h"
#include "cli/commands/table.h"
#include "cli/output/json_text.h"

namespace barnabas::cli {
namespace {

struct VerifyOptions {
  std::vector<std::string> topics;
  std::optional<int32_t> partition;
};

class VerifyReport {
 public:
  void add(const TopicPartition& where, const ReplicaComparison& compared) {
    ++partitions_;
    offsets_ += compared.offsets;
    for (const ReplicaFinding& one : compared.findings) {
      ++(one.unchecked ? unchecked_ : problems_);
      table_.add({absl::StrCat(where.topic, ":", where.partition), absl::StrCat(one.broker),
                  absl::StrCat(one.first_offset, " to ",
                               one.last_offset < 0 ? "the end" : absl::StrCat(one.last_offset)),
                  absl::StrCat(one.unchecked ? "not checked: " : "", one.reason)});
      json_.push_back(Json{{"topic", where.topic},
                           {"partition", where.partition},
                           {"broker", one.broker},
                           {"first_offset", one.first_offset},
                           {"last_offset", one.last_offset},
                           {"reason", one.reason},
                           {"checked", !one.unchecked}});
    }
  }

  bool empty() const { return partitions_ == 0; }

  int print(const Output& output) const {
    if (output.data()) {
      output.print_data(
          Json{{"partitions", partitions_}, {"offsets", offsets_}, {"findings", json_}},
          "findings");
    } else if (!output.quiet) {
      if (!json_.empty()) output.print(table_);
      output.out << counted(partitions_, "partition", "partitions") << ", "
                 << counted(offsets_, "offset", "offsets") << ", "
                 << counted(problems_, "problem", "problems") << ", "
                 << counted(unchecked_, "replica", "replicas") << " not checked\n";
    }
    if (problems_ > 0) return static_cast<int>(ExitCode::kFailed);
    return static_cast<int>(unchecked_ > 0 ? ExitCode::kPartial : ExitCode::kOk);
  }

 private:
  Table table_{{{"partition"}, {"broker", Align::kRight}, {"offsets"}, {"finding"}}};
  std::vector<Json> json_;
  int64_t partitions_ = 0;
  int64_t offsets_ = 0;
  int64_t problems_ = 0;
  int64_t unchecked_ = 0;
};

// A replica outside the ISR would end the comparison at its own, older high watermark.
ReplicaComparison compare_isr(ClusterPort& brokers, const TopicPartition& where,
                              const proto::PartitionView& view) {
  std::vector<int32_t> isr(view.in_sync().begin(), view.in_sync().end());
  std::stable_partition(isr.begin(), isr.end(), [&](int32_t id) { return id == view.leader(); });
  ReplicaComparison compared = compare_replicas(brokers, where, isr, view.has_tier());
  for (const int32_t replica : view.replicas()) {
    if (std::find(isr.begin(), isr.end(), replica) != isr.end()) continue;
    compared.findings.push_back({replica, 0, -1, "not in the ISR", /*unchecked=*/true});
  }
  return compared;
}

int verify_replicas(const Context& context, const VerifyOptions& options) {
  ASSIGN_OR_FAIL(
      context.output, const auto answer,
      context.client.describe_topics(options.topics, /*partitions=*/true, "verify replicas"));
  const auto& topics = answer.topics();
  for (const proto::TopicView& topic : topics) {
    if (error_of(topic) == ErrorCode::kNone) continue;
    return context.output.fail(client::problem_of(error_of(topic), topic.error().message(),
                                                  "verify replicas", topic.name()));
  }
  VerifyReport report;
  for (const proto::TopicView& topic : topics) {
    for (const proto::PartitionView& view : topic.partitions()) {
      if (options.partition.value_or(view.index()) != view.index()) continue;
      const TopicPartition where{topic.name(), view.index()};
      report.add(where, compare_isr(context.brokers, where, view));
    }
  }
  if (report.empty() && options.partition.has_value()) {
    return context.output.fail({ExitCode::kNotFound, "verify replicas",
                                absl::StrCat("there is no partition ", *options.partition), "",
                                "barnabas topic list"});
  }
  return report.print(context.output);
}

}  // namespace

void define_verify(Command& command) {
  auto& options = command.store<VerifyOptions>();
  command.timeout_per_request = true;
  command.reports_progress = true;
  command.option("topics", options.topics, "Topic names (default: all)");
  command.option("-p,--partition", options.partition, "Only this partition").range(0, INT32_MAX);
  command.run = [&](const Context& context) { return verify_replicas(context, options); };
}

}  // namespace barnabas::cli
