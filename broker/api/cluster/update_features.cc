// UpdateFeatures (57). Each feature that Kafka clients see has one supported level, so an update
// to that level succeeds and every other one is refused. `barnabas upgrade` changes our own levels.

#include "kafka/messages/update_features.h"

#include <absl/strings/str_cat.h>

#include <set>
#include <string>

#include "broker/api/kafka_features.h"
#include "broker/api/table.h"
#include "common/utf8.h"

namespace barnabas::api {
namespace {

constexpr size_t kQuotedFeatureBytes = 200;

// Kafka applies all updates of a request or none, so the first error is the request's.
kafka::ErrorCode check_updates(const metadata::Image& image,
                               const kafka::UpdateFeaturesRequest& message, std::string& why) {
  std::set<std::string_view> seen;
  for (const auto& update : message.feature_updates) {
    const std::string name = readable_utf8(update.feature.substr(0, kQuotedFeatureBytes));
    if (name.empty() || !seen.insert(update.feature).second) {
      why = absl::StrCat("Feature names must be unique and not empty: '", name, "'.");
      return kafka::ErrorCode::kInvalidRequest;
    }
    const int16_t level = kafka_feature_level(image, update.feature);
    // Scripts turn share groups on with level 1, which level 2 includes.
    const bool is_included =
        update.feature == kShareVersion && update.max_version_level == 1 && level > 1;
    if (update.upgrade_type < 1 || update.upgrade_type > 3) {
      why = absl::StrCat("Unknown upgrade type ", update.upgrade_type, " for feature ", name, ".");
    } else if (update.max_version_level != level && !is_included) {
      why = absl::StrCat("Invalid update version ", update.max_version_level, " for feature ", name,
                         ". ");
      if (level == 0) {
        why += "Barnabas does not support this feature.";
      } else {
        absl::StrAppend(&why, "Barnabas supports only level ", level,
                        ". To finalize an upgrade of Barnabas, run: barnabas upgrade finalize");
      }
    }
    if (!why.empty()) return kafka::ErrorCode::kInvalidUpdateVersion;
  }
  return kafka::ErrorCode::kNone;
}

}  // namespace

void handle_update_features(Services& services, Request request, Responder responder) {
  kafka::UpdateFeaturesRequest message;
  if (!decode(request, message, responder)) return;
  kafka::UpdateFeaturesResponse response;
  std::string why;
  services.session.with_image([&](const metadata::Image& image) {
    response.error_code = code(check_updates(image, message, why));
  });
  if (!why.empty()) {
    response.error_message = why;
  } else {
    for (const auto& update : message.feature_updates) {
      response.results.emplace_back().feature = update.feature;
    }
  }
  responder.send(response, response.error_code);
}

}  // namespace barnabas::api
