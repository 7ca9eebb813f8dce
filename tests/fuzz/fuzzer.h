// The fuzzers: each runs one family of parsers on arbitrary bytes.

#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace barnabas::fuzz {

using Seeds = std::vector<std::string>;

struct Fuzzer {
  std::string_view name;
  // Valid inputs, made by our own encoders.
  Seeds (*seeds)();
  // Returns whether the input was accepted. Aborts if a parser breaks its contract.
  bool (*run)(std::string_view input);
};

extern const Fuzzer kRequests, kHandlers, kBatches, kDecompression, kJournal, kSegments, kIndexes,
    kProducerSnapshots, kRaftFiles, kProperties, kLogins, kCertificates, kHttp, kS3, kTier, kAvro,
    kProtobuf, kJsonSchema, kRegistry, kMirrorFetches, kPushedMetrics, kClientMatches,
    kKerberosRules, kTopologies;

inline constexpr const Fuzzer* kFuzzers[] = {
    &kRequests,      &kHandlers,
    &kBatches,       &kDecompression,
    &kJournal,       &kSegments,
    &kIndexes,       &kProducerSnapshots,
    &kRaftFiles,     &kProperties,
    &kLogins,        &kCertificates,
    &kHttp,          &kS3,
    &kTier,          &kAvro,
    &kProtobuf,      &kJsonSchema,
    &kRegistry,      &kMirrorFetches,
    &kPushedMetrics, &kClientMatches,
    &kKerberosRules, &kTopologies,
};

}  // namespace barnabas::fuzz
