// The settings that only a controller's properties file has, one row each (common/setting.h).

#pragma once

#include <cstdint>

#include "common/clock.h"
#include "common/setting.h"

namespace barnabas::metadata {

// The base of controller::ControllerConfig.
struct ControllerSettings {
  SETTING_KEY(kMetadataLogDir, "metadata.log.dir", kString, "",
              "Metadata directory; by default log.dirs.");
  // The minimum is over two broker heartbeat intervals: a lower value would fence healthy brokers.
  SETTING(Duration, session_timeout, "broker.session.timeout.ms", kLong, "2000",
          "Time without a heartbeat after which a broker is fenced. A process that exits is "
          "detected at once.",
          .min = 1000, .max = 3'600'000, .kafka_min = kAnyNumber, .described = Described::kAsInt);
  SETTING(Duration, max_health_proof, "broker.demotion.max.proof.ms", kLong, "300000",
          "The longest time that a demoted broker must stay healthy before it returns. That time "
          "doubles with each relapse.",
          .min = 1000, .max = 86'400'000);
  SETTING(Duration, quorum_heartbeat, "controller.quorum.heartbeat.interval.ms", kLong, "200",
          "Interval between the active controller's Raft heartbeats.", .min = 1, .max = 3'600'000);
  SETTING(Duration, election_timeout_min, "controller.quorum.election.timeout.ms", kLong, "800",
          "Minimum time without contact with the leader before a controller starts an election.",
          .min = 1, .max = 3'600'000, .kafka_min = 0, .described = Described::kAsInt);
  SETTING(Duration, election_timeout_max, "controller.quorum.election.timeout.max.ms", kLong,
          "1400", "Maximum election timeout; if unset, 1.75 times the minimum.", .min = 1,
          .max = 3'600'000);
  SETTING(Duration, balance_delay, "leader.rebalance.delay.ms", kLong, "1000",
          "How long the preferred replica must be in sync before leadership moves back.", .min = 1,
          .max = 3'600'000);
  SETTING(bool, balance_leaders, "auto.leader.rebalance.enable", kBool, "true",
          "Moves leadership back to the preferred replica once it is in sync.");
  SETTING(uint64_t, snapshot_after_bytes, "metadata.log.max.record.bytes.between.snapshots", kLong,
          "20971520", "Bytes of metadata log between snapshots.", .min = 1 << 16,
          .max = int64_t{1} << 40, .kafka_min = 1);

  friend bool operator==(const ControllerSettings&, const ControllerSettings&) = default;
};

}  // namespace barnabas::metadata
