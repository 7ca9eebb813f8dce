#include "metadata/rules/write_policy.h"

namespace barnabas::metadata {
namespace {

// Returns the message for a producer, or nothing if the reason does not apply.
using WriteRefusal = std::string (*)(const PartitionImage&, const TopicSettings&);

// The first that applies is reported.
constexpr WriteRefusal kWriteRefusals[] = {
    [](const PartitionImage& state, const TopicSettings&) {
      return state.is_mirrored() ? why_read_only(*state.mirror) : std::string();
    },
};

}  // namespace

WritePolicy write_policy(const PartitionImage& state, const TopicSettings& settings) {
  WritePolicy policy{.refusal = "", .is_copy = state.is_mirrored()};
  policy.has_local_retention = settings.deletes && !settings.tiered && !policy.is_copy;
  for (const WriteRefusal reason : kWriteRefusals) {
    if (policy.refusal.empty()) policy.refusal = reason(state, settings);
  }
  return policy;
}

}  // namespace barnabas::metadata
