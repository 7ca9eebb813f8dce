// The manifests and footers of tiered storage. Their checksums are made to match, so that the
// checks behind them are reached.

#include <glog/logging.h>

#include "broker/tier/objects/envelope.h"
#include "broker/tier/objects/manifest.h"
#include "broker/tier/objects/names.h"
#include "kafka/records/builder.h"
#include "tests/fuzz/fuzzer.h"

namespace barnabas::fuzz {
namespace {

constexpr char kTierKey[] = "AAAAAAAAAAAAAAAAAAAAAQ/t-0/0/1-0-0-00.log";

const tier::ObjectBuilder::Built& tier_object() {
  static const auto* const built = [] {
    tier::ObjectBuilder builder(1, 0);
    for (const int32_t i : {0, 1, 2}) {
      const std::string batch = kafka::empty_batch(Offset{i}, Offset{i + 1}, LeaderEpoch{i});
      CHECK(builder.add(*kafka::BatchView::parse(batch)).ok());
    }
    return new tier::ObjectBuilder::Built(std::move(builder).finish({}, ""));
  }();
  return *built;
}

Seeds tier_seeds() {
  const tier::ObjectBuilder::Built& object = tier_object();
  tier::Manifest manifest;
  manifest.set_key(kTierKey);
  tier::append(manifest, kTierKey, object, WallTime());
  const size_t footer = object.entry.footer_size();
  return {manifest.SerializeAsString(),
          object.bytes.substr(object.bytes.size() - footer, footer - tier::kEnvelopeBytes)};
}

bool run_tier(std::string_view input) {
  const auto sealed = [&](const char* format) {
    return std::string(input) + tier::envelope_trailer(input, format);
  };
  tier::ObjectName::parse(input);
  const auto footer = tier::parse_footer(sealed("BTO1"), kTierKey, tier_object().entry);
  CHECK(!footer.ok() || footer->blocks().rbegin()->end() >= tier_object().entry.end());
  absl::StatusOr<tier::Manifest> manifest = tier::parse_manifest(sealed("BTM1"), kTierKey);
  if (!manifest.ok()) return footer.ok();
  const metadata::TierState state = tier::state_of(*manifest, input.size());
  CHECK_LE(state.start, state.end);
  // An import trims what it has read, and writes it again.
  tier::trim(*manifest, Offset{(state.start.value() + state.end.value() + 1) / 2});
  CHECK_EQ(tier::end_of(*manifest), state.end);
  CHECK(tier::parse_manifest(tier::encode(*manifest), kTierKey).ok());
  return true;
}

}  // namespace

const Fuzzer kTier{"tier", tier_seeds, run_tier};

}  // namespace barnabas::fuzz
