// barnabas tier verify.

#include <absl/strings/str_cat.h>

#include "cli/commands/table.h"
#include "cli/commands/tier/store_access.h"
#include "cli/commands/tier/tier_check.h"
#include "cli/output/json_text.h"
#include "client/operations/tiers.h"

namespace barnabas::cli {
namespace {

// Further findings are only counted.
constexpr size_t kMaxListedTierFindings = 10'000;
// After so many partitions in a row, the store counts as down and the others are not tried.
constexpr int kMaxStoreFailures = 3;
constexpr Milliseconds kVerifyReportInterval{10'000};

struct TierVerifyOptions {
  std::vector<std::string> topics;
  bool full = false;
};

class TierVerifyReport {
 public:
  void add(const std::string& topic, const proto::PartitionView& partition,
           const TierCheck& check) {
    ++partitions_;
    objects_ += check.objects;
    bytes_ += check.bytes;
    unreferenced_bytes_ += check.unreferenced_bytes;
    problems_ += std::ssize(check.findings);
    for (const TierFinding& one : check.findings) {
      list(topic, partition.index(), one, /*checked=*/true);
    }
    if (check.unchecked.empty()) return;
    ++unchecked_;
    list(topic, partition.index(),
         {"", partition.tier().start(), partition.tier().end(), check.unchecked},
         /*checked=*/false);
  }
  void add_untried() {
    ++partitions_;
    ++unchecked_;
  }

  std::string summary(const Output& output) const {
    return absl::StrCat(counted(partitions_, "partition", "partitions"), ", ",
                        counted(objects_, "object", "objects"), ", ", output.size(bytes_), ", ",
                        output.size(unreferenced_bytes_), " unreferenced, ",
                        counted(problems_, "problem", "problems"), ", ",
                        counted(unchecked_, "partition", "partitions"), " not checked");
  }

  int print(const Output& output) const {
    if (output.data()) {
      output.print_data(Json{{"partitions", partitions_},
                             {"objects", objects_},
                             {"bytes", bytes_},
                             {"unreferenced_bytes", unreferenced_bytes_},
                             {"problems", problems_},
                             {"unchecked", unchecked_},
                             {"findings", json_}},
                        "findings");
    } else if (!output.quiet) {
      if (!json_.empty()) output.print(table_);
      output.out << summary(output) << '\n';
    }
    if (json_.size() == kMaxListedTierFindings) {
      output.note(absl::StrCat("only the first ", json_.size(), " findings are listed"));
    }
    if (problems_ > 0) return static_cast<int>(ExitCode::kFailed);
    return static_cast<int>(unchecked_ > 0 ? ExitCode::kPartial : ExitCode::kOk);
  }

 private:
  void list(const std::string& topic, int32_t partition, const TierFinding& one, bool checked) {
    if (json_.size() == kMaxListedTierFindings) return;
    table_.add({absl::StrCat(topic, ":", partition),
                one.first < one.end ? absl::StrCat(one.first, " to ", one.end - 1) : "none",
                absl::StrCat(checked ? "" : "not checked: ", one.reason), one.key});
    json_.push_back(client::packed({{"topic", topic},
                                    {"partition", partition},
                                    {"first_offset", one.first},
                                    {"last_offset", one.end - 1},
                                    {"object", one.key},
                                    {"reason", one.reason},
                                    {"checked", checked}}));
  }

  Table table_{{{"partition"}, {"offsets"}, {"finding"}, {"object"}}};
  std::vector<Json> json_;
  int64_t partitions_ = 0;
  int64_t objects_ = 0;
  int64_t bytes_ = 0;
  int64_t unreferenced_bytes_ = 0;
  int64_t problems_ = 0;
  int64_t unchecked_ = 0;
};

int tier_verify(const Context& context, tier::Store& store, const TierVerifyOptions& options) {
  const Output& output = context.output;
  ASSIGN_OR_FAIL(output, const auto topics, client::tiered_topics(context.client, options.topics));
  TierVerifyReport report;
  absl::Status store_error;
  int failures = 0;
  Milliseconds report_at = context.patience.now() + kVerifyReportInterval;
  for (const proto::TopicView& topic : topics) {
    for (const proto::PartitionView& partition : topic.partitions()) {
      // A partition without a manifest needs no store.
      const bool reads_store = !partition.tier().manifest().empty();
      if (reads_store && failures == kMaxStoreFailures) {
        report.add_untried();
        continue;
      }
      const TierCheck check = check_tier(context.client, store, topic, partition, options.full);
      report.add(topic.name(), partition, check);
      store_error.Update(check.store_error);
      if (reads_store) failures = absl::IsUnavailable(check.store_error) ? failures + 1 : 0;
      if (context.patience.now() < report_at) continue;
      report_at = context.patience.now() + kVerifyReportInterval;
      output.note("so far: " + report.summary(output));
    }
  }
  const int exit = report.print(output);
  if (!store_error.ok()) output.fail(store_problem(store, store_error));
  return exit;
}

}  // namespace

void define_tier_verify(Command& command) {
  auto& options = command.store<TierVerifyOptions>();
  command.option("-t,--topic", options.topics, "Only this topic; repeatable");
  command.option("--full", options.full, "Also download every block and check its checksum");
  run_with_store(command, [&](const Context& context, tier::Store& store) {
    return tier_verify(context, store, options);
  });
}

}  // namespace barnabas::cli
