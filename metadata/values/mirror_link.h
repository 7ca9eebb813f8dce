// The settings and the state of one mirror.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "common/transport.h"
#include "common/uuid.h"

namespace barnabas::metadata {

// A kMirror resource, which no configuration request can change. See proto::MirrorSettings.
struct MirrorLink {
  enum class State { kRunning, kPaused, kPromoted };

  std::string name{};
  Uuid id{};
  std::string bootstrap{};
  std::vector<Endpoint> endpoints{};  // `bootstrap`, parsed; set only in the image
  std::string source_config{};
  std::string topics{};
  std::string exclude{};
  std::string groups{};
  std::string prefix{};
  bool acls = false;
  int32_t replication_factor = 0;
  int64_t throttle = 0;
  std::string cluster_id{};  // of the source; empty: no broker has reached it yet
  State state = State::kRunning;
  int64_t promotion = 0;     // the index at which the promotion under way began; 0: none is
  bool awaits_acls = false;  // it is reversed, and has not followed the source's ACLs yet

  // S113: a revoked Allow would expose the new records.
  bool holds_records() const { return acls && awaits_acls; }

  friend bool operator==(const MirrorLink&, const MirrorLink&) = default;
};

}  // namespace barnabas::metadata
