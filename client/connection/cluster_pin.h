// The one cluster that a command or a console may talk to: the first that identifies itself. An
// advertised address, such as localhost:9092 from a container, can lead to another one.
// Thread-safe.

#pragma once

#include <absl/status/status.h>

#include <optional>
#include <string>
#include <string_view>

#include "client/connection/problem.h"
#include "common/mutex.h"

namespace barnabas::client {

class ClusterPin {
 public:
  // Fails if the node at `address` belongs to another cluster than the first. An empty id passes.
  absl::Status admit(std::string_view cluster_id, const std::string& address);
  std::string id() const;  // empty: no node has given one yet
  // The last failure of admit(), for clients that cannot pass it on themselves.
  absl::Status last_refusal() const;

 private:
  mutable Mutex mutex_;
  std::string id_ GUARDED_BY(mutex_);
  std::string first_address_ GUARDED_BY(mutex_);
  absl::Status last_refusal_ GUARDED_BY(mutex_);
};

// The advice if a registry's cluster cannot be checked. A secured registry needs its brokers too.
inline constexpr char kNameBrokersAndRegistry[] =
    "name both: --bootstrap BROKER:PORT --registry URL";

// Fails only if `status` is a failure of ClusterPin::admit().
Result<void> rule_out_other_cluster(const absl::Status& status, const std::string& tried);

}  // namespace barnabas::client
