#include "metadata/newer_records.h"

#include <absl/strings/str_cat.h>

#include "metadata/feature_levels.h"

namespace barnabas::metadata {

absl::Status check_supported(const google::protobuf::RepeatedPtrField<proto::Record>& records) {
  constexpr char kRemedy[] = ". A newer release of Barnabas wrote it: start that release";
  for (const proto::Record& record : records) {
    if (record.kind_case() == proto::Record::KIND_NOT_SET) {
      return absl::FailedPreconditionError(
          absl::StrCat("the metadata has a record of an unknown kind", kRemedy));
    }
    if (!record.has_feature_level()) continue;
    const proto::FeatureLevel& feature = record.feature_level();
    if (feature.name() == kMetadataVersion && feature.level() > kNewestMetadataVersion) {
      return absl::FailedPreconditionError(
          absl::StrCat("the metadata has ", feature.name(), " ", feature.level(),
                       ", and this release supports up to ", kNewestMetadataVersion, kRemedy));
    }
  }
  return absl::OkStatus();
}

}  // namespace barnabas::metadata
