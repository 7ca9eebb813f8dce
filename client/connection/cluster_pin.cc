#include "client/connection/cluster_pin.h"

#include <absl/strings/cord.h>
#include <absl/strings/str_cat.h>

#include "common/escape.h"

namespace barnabas::client {
namespace {

constexpr char kOtherClusterPayload[] = "barnabas/other-cluster";

}  // namespace

absl::Status ClusterPin::admit(std::string_view cluster_id, const std::string& address) {
  const MutexLock lock(mutex_);
  if (cluster_id.empty() || cluster_id == id_) return absl::OkStatus();
  if (id_.empty()) {
    id_ = cluster_id;
    first_address_ = address;
    return absl::OkStatus();
  }
  last_refusal_ = absl::FailedPreconditionError(
      absl::StrCat(address, " leads to another cluster (", escape_text(cluster_id), "), but ",
                   first_address_, " was cluster ", escape_text(id_)));
  last_refusal_.SetPayload(kOtherClusterPayload, absl::Cord());
  return last_refusal_;
}

std::string ClusterPin::id() const {
  const MutexLock lock(mutex_);
  return id_;
}

absl::Status ClusterPin::last_refusal() const {
  const MutexLock lock(mutex_);
  return last_refusal_;
}

Result<void> rule_out_other_cluster(const absl::Status& status, const std::string& tried) {
  if (!status.GetPayload(kOtherClusterPayload).has_value()) return {};
  return Problem{ExitCode::kPrecondition, tried, std::string(status.message()),
                 "a broker advertises an address that leads elsewhere from this machine, the given "
                 "addresses belong to two clusters, or the cluster was created again",
                 "barnabas doctor BROKER:PORT   names the advertised.listeners to set"};
}

}  // namespace barnabas::client
