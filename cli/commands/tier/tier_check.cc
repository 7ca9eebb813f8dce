#include "cli/commands/tier/tier_check.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "broker/tier/objects/manifest.h"
#include "broker/tier/objects/names.h"
#include "cli/commands/tier/store_access.h"
#include "common/status.h"
#include "kafka/errors.h"

namespace barnabas::cli {
namespace {

// Of one partition, if each is replaced before it can be read.
constexpr int kMaxManifestsTried = 5;

// Empty if they agree. The start is committed first, so the manifest's may be lower.
std::string disagreement(const tier::Manifest& manifest, const proto::TopicView& topic,
                         int32_t partition, const proto::TierView& view) {
  if (manifest.topic_id() != topic.id() || manifest.partition() != partition) {
    return "the manifest belongs to another partition";
  }
  const metadata::TierState state = tier::state_of(manifest, /*manifest_bytes=*/0);
  if (state.start.value() <= view.start() &&
      std::max(state.end.value(), view.start()) == view.end() &&
      (view.start() == view.end() || state.bytes == view.bytes())) {
    return "";
  }
  return absl::StrCat("the manifest has offsets ", state.start.value(), " to ", state.end.value(),
                      " in ", state.bytes, " bytes, and the metadata ", view.start(), " to ",
                      view.end(), " in ", view.bytes());
}

// One pass over one version of the tier. Its functions return only errors of the store.
class ManifestCheck {
 public:
  ManifestCheck(tier::Store& store, const proto::TierView& view, bool full, TierCheck& out)
      : store_(store), view_(view), full_(full), out_(out) {}

  absl::Status run(const proto::TopicView& topic, int32_t partition) {
    const absl::StatusOr<tier::Manifest> manifest = tier::read_manifest(
        store_, view_.manifest(), static_cast<uint64_t>(view_.manifest_bytes()));
    if (!manifest.ok() && !absl::IsDataLoss(manifest.status())) return manifest.status();
    const std::string wrong = manifest.ok() ? disagreement(*manifest, topic, partition, view_)
                                            : std::string(manifest.status().message());
    if (!wrong.empty()) {
      out_.findings.push_back({view_.manifest(), view_.start(), view_.end(), wrong});
      return absl::OkStatus();
    }
    ASSIGN_OR_RETURN(ObjectSizes* const own, unclaimed_in(tier::folder_of(view_.manifest())));
    own->erase(view_.manifest());
    for (const proto::TierObject& object : manifest->objects()) {
      if (object.end() <= view_.start()) continue;
      RETURN_IF_ERROR(check_object(tier::key_of(*manifest, object), object));
      ++out_.objects;
      out_.bytes += static_cast<int64_t>(object.size());
    }
    for (const auto& [key, size] : *own) out_.unreferenced_bytes += static_cast<int64_t>(size);
    return absl::OkStatus();
  }

 private:
  // The folder's objects that no checked entry of the manifest has named yet.
  absl::StatusOr<ObjectSizes*> unclaimed_in(const std::string& folder) {
    if (!listings_.contains(folder)) {
      ASSIGN_OR_RETURN(ObjectSizes sizes, list_object_sizes(store_, folder));
      listings_[folder] = std::move(sizes);
    }
    return &listings_[folder];
  }

  absl::Status check_object(const std::string& key, const proto::TierObject& object) {
    const auto report = [&](int64_t first, int64_t end, std::string reason) {
      out_.findings.push_back({key, first, end, std::move(reason)});
      return absl::OkStatus();
    };
    const auto report_whole = [&](std::string reason) {
      return report(object.first(), object.end(), std::move(reason));
    };
    ASSIGN_OR_RETURN(ObjectSizes* const listed, unclaimed_in(tier::folder_of(key)));
    const auto entry = listed->extract(key);
    if (entry.empty()) return report_whole("missing");
    if (entry.mapped() != object.size()) {
      return report_whole(absl::StrCat("has ", entry.mapped(), " bytes, not ", object.size()));
    }
    const absl::StatusOr<proto::TierFooter> footer = tier::read_footer(store_, key, object);
    if (absl::IsDataLoss(footer.status())) return report_whole("damaged footer");
    if (!footer.ok() || !full_) return footer.status();

    std::vector<int> damaged;
    for (int i = 0; i < footer->blocks_size(); ++i) {
      if (footer->blocks(i).end() <= std::max(view_.start(), object.first())) continue;
      if (footer->blocks(i).first() >= object.end()) break;
      absl::Status status = tier::read_block(store_, key, *footer, i).status();
      if (!status.ok() && !absl::IsDataLoss(status)) return status;
      if (!status.ok()) damaged.push_back(i);
    }
    if (!damaged.empty()) {
      return report(footer->blocks(damaged.front()).first(), footer->blocks(damaged.back()).end(),
                    absl::StrCat("wrong checksum in ", damaged.size(), " of ",
                                 footer->blocks_size(), " blocks"));
    }
    absl::Status status = tier::read_producers(store_, key, *footer).status();
    if (!absl::IsDataLoss(status)) return status;
    return report_whole("damaged producer snapshot; the records are sound");
  }

  tier::Store& store_;
  const proto::TierView& view_;
  const bool full_;
  TierCheck& out_;
  std::map<std::string, ObjectSizes> listings_;
};

// An empty view if the topic was deleted, or is no longer tiered.
Result<proto::TierView> current_tier(AdminClient& client, const proto::TopicView& topic,
                                     int32_t partition) {
  const std::string tried = "describe topic " + topic.name();
  TRY_ASSIGN(const auto answer, client.describe_topics({topic.name()}, /*partitions=*/true, tried));
  for (const proto::TopicView& now : answer.topics()) {
    const ErrorCode code = error_of(now);
    if (code != ErrorCode::kNone && code != ErrorCode::kUnknownTopicOrPartition) {
      return problem_of(code, now.error().message(), tried, topic.name());
    }
    if (code != ErrorCode::kNone || now.id() != topic.id()) continue;
    for (const proto::PartitionView& view : now.partitions()) {
      if (view.index() == partition) return view.tier();
    }
  }
  return proto::TierView();
}

void drop_rebuilt(tier::Store& store, const proto::TierView& now,
                  std::vector<TierFinding>& findings) {
  const absl::StatusOr<tier::Manifest> manifest =
      tier::read_manifest(store, now.manifest(), static_cast<uint64_t>(now.manifest_bytes()));
  if (!manifest.ok()) return;
  std::erase_if(findings, [&](const TierFinding& one) {
    const int index = tier::object_at(*manifest, Offset{one.first});
    return index < manifest->objects_size() &&
           tier::key_of(*manifest, manifest->objects(index)) != one.key;
  });
}

}  // namespace

TierCheck check_tier(AdminClient& client, tier::Store& store, const proto::TopicView& topic,
                     const proto::PartitionView& partition, bool full) {
  proto::TierView view = partition.tier();
  for (int tried = 0; tried < kMaxManifestsTried; ++tried) {
    TierCheck out;
    if (!view.import_from().empty()) out.unchecked = "waiting for import";
    if (!out.unchecked.empty() || view.manifest().empty()) return out;
    out.store_error = ManifestCheck(store, view, full, out).run(topic, partition.index());
    out.unchecked = std::string(out.store_error.message());
    if (out.findings.empty()) return out;

    const Result<proto::TierView> now = current_tier(client, topic, partition.index());
    if (!now) {
      out.findings.clear();
      out.unchecked = "the findings could not be confirmed: " + now.error().came_back;
      return out;
    }
    const bool manifest_failed = out.findings.front().key == view.manifest();
    const bool same_folder =
        tier::folder_of(now.value().manifest()) == tier::folder_of(view.manifest());
    if (!same_folder || (manifest_failed && now.value().manifest() != view.manifest())) {
      view = now.value();
      continue;
    }
    // Within one folder, an object leaves the tier if it is rebuilt, or the start passes it.
    if (now.value().manifest() != view.manifest()) drop_rebuilt(store, now.value(), out.findings);
    const int64_t start = now.value().start();
    std::erase_if(out.findings,
                  [&](const TierFinding& one) { return !manifest_failed && one.end <= start; });
    for (TierFinding& one : out.findings) one.first = std::max(one.first, start);
    return out;
  }
  TierCheck out;
  out.unchecked = "each manifest was replaced before it could be read";
  return out;
}

}  // namespace barnabas::cli
