#include "controller/recovery/tier_switch.h"

#include <absl/strings/str_cat.h>

#include <optional>
#include <utility>

#include "common/probe.h"
#include "metadata/tiered_store.h"

namespace barnabas::controller {
namespace {

// The folder of a pending restore has another topic's id, and says nothing about this topic.
int32_t generation_in(const std::string& folder, const Uuid& topic) {
  const std::optional<metadata::TierName> name = metadata::tier_name_of(folder);
  return name.has_value() && name->topic == topic ? name->generation : 0;
}

}  // namespace

metadata::Tier TierSwitch::applied_to(const metadata::Tier& old,
                                      const metadata::TopicPartition& id) const {
  if (kind == Kind::kDisabled) return {};
  if (kind != Kind::kEnabled) return old;
  const Offset start = old ? old->start : Offset{0};
  metadata::TierState tier{
      .generation = generation_in(folder, id.topic), .start = start, .end = start};
  tier.import_from = absl::StrCat(folder, id.index.value(), "/");
  return metadata::Tier(std::move(tier));
}

TierSwitch find_tier_switch(const metadata::Image& image, const Catalogs& catalogs,
                            const Uuid& id) {
  using Kind = TierSwitch::Kind;
  INJECTED_BUG("recovery: ignores a later switch of tiering", return {});
  const metadata::TopicImage* const known = image.topic(id);
  // A resumption in several steps changes the last partition last.
  const metadata::Tier tier =
      known == nullptr ? metadata::Tier() : known->partitions[known->partitions.size() - 1].tier;
  const std::optional<std::string> folder = catalogs.tier_folder(id);
  if (!folder.has_value()) return {tier ? Kind::kNone : Kind::kUnknown};
  if (known != nullptr && !catalogs.is_newer(id)) return {};
  if (folder->empty()) return {tier ? Kind::kDisabled : Kind::kNone};
  if (tier && tier->generation == generation_in(*folder, id)) return {};
  return {Kind::kEnabled, *folder};
}

}  // namespace barnabas::controller
