// The framing of a broker's file `topic-catalog`: a header, the content and a checksum.

#pragma once

#include <absl/status/statusor.h>

#include <string>
#include <string_view>

namespace barnabas::storage {

inline constexpr char kTopicCatalogFile[] = "topic-catalog";

std::string seal_topic_catalog(std::string_view content);
// Returns the content. DATA_LOSS: the file is damaged, or has another format.
absl::StatusOr<std::string> unseal_topic_catalog(std::string_view bytes);

}  // namespace barnabas::storage
