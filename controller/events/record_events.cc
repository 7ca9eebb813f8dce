#include "controller/events/record_events.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <glog/logging.h>
#include <google/protobuf/descriptor.h>

#include "metadata/records.h"
#include "metadata/recovery.h"

namespace barnabas::controller {
namespace {

using proto::Record;

// Records up to this field number have their own event types. Each later kind gets a generic one.
constexpr int kLastDescribedRecord = Record::kRequestsFieldNumber;

std::string generic_type(const google::protobuf::FieldDescriptor& kind) {
  return absl::StrCat(kind.name(), "_changed");
}

std::string broker_list(const google::protobuf::RepeatedField<int32_t>& ids) {
  return ids.empty() ? "none" : absl::StrJoin(ids, ",");
}

class RecordDescriber {
 public:
  explicit RecordDescriber(absl::FunctionRef<std::string(const Uuid&)> topic_name)
      : topic_name_(topic_name) {}

  std::vector<proto::Event> describe(const Record& record) {
    if (record.has_feature_level()) {
      add("feature_finalized",
          absl::StrCat(record.feature_level().name(), " ", record.feature_level().level()));
    } else if (record.has_register_broker()) {
      add("broker_registered").set_broker(record.register_broker().id());
    } else if (record.has_unregister_broker()) {
      add("broker_unregistered").set_broker(record.unregister_broker().id());
    } else if (record.has_broker_change()) {
      describe(record.broker_change());
    } else if (record.has_topic()) {
      add(record.topic().undeleted() ? "topic_undeleted" : "topic_created")
          .set_topic(record.topic().name());
    } else if (record.has_remove_topic()) {
      add(record.remove_topic().purged() ? "topic_purged" : "topic_deleted")
          .set_topic(topic_name_(metadata::uuid_of(record.remove_topic().id())));
    } else if (record.has_partition()) {
      add_for(record.partition(), "partition_created",
              absl::StrCat("replicas ", broker_list(record.partition().replicas())));
    } else if (record.has_partition_change()) {
      describe(record.partition_change());
    } else if (record.has_config()) {
      describe(record.config());
    } else if (record.has_hand_over()) {
      add(record.hand_over().only_reported() ? "controller_cut_off" : "controller_handover",
          evidence_of(record.hand_over()));
    } else if (static_cast<int>(record.kind_case()) > kLastDescribedRecord &&
               !record.has_tenure()) {
      add(generic_type(*Record::descriptor()->FindFieldByNumber(record.kind_case())));
    }
    CHECK_LE(events_.size(), kMaxEventsPerRecord);
    return std::move(events_);
  }

 private:
  proto::Event& add(const std::string& type, const std::string& detail = "") {
    DCHECK(event_types().contains(type)) << type;
    proto::Event& event = events_.emplace_back();
    event.set_type(type);
    event.set_detail(detail);
    return event;
  }
  template <class PartitionRecord>
  proto::Event& add_for(const PartitionRecord& record, const char* type,
                        const std::string& detail) {
    proto::Event& event = add(type, detail);
    event.set_topic(topic_name_(metadata::uuid_of(record.topic_id())));
    event.set_partition(record.index());
    return event;
  }

  void describe(const proto::BrokerChange& change) {
    if (change.has_fenced()) add(change.fenced() ? "broker_fenced" : "broker_unfenced");
    if (change.in_controlled_shutdown()) add("broker_stopping");
    if (change.has_draining()) add(change.draining() ? "broker_drained" : "broker_undrained");
    if (change.has_decommission()) {
      add(change.decommission().active() ? "decommission_started" : "decommission_cancelled");
    }
    if (change.has_sickness()) describe(change.sickness());
    for (proto::Event& event : events_) event.set_broker(change.id());
  }

  void describe(const proto::Sickness& sickness) {
    const char* type = sickness.demoted() ? "broker_demoted" : "broker_sick";
    const Uuid directory = metadata::uuid_of(sickness.directory());
    add(sickness.ended() ? "broker_restored" : type,
        absl::StrCat(metadata::name_of(metadata::sickness_of(sickness).cause), ": ",
                     sickness.evidence(),
                     directory.is_none() ? "" : " (log directory " + directory.text() + ")"));
  }

  void describe(const proto::PartitionChange& change) {
    if (change.has_replicas()) {
      add_for(change, "replicas_changed",
              absl::StrCat("replicas ", broker_list(change.replicas().ids())));
    }
    if (change.has_in_sync()) {
      add_for(change, "isr_changed", absl::StrCat("ISR ", broker_list(change.in_sync().ids())));
    }
    if (!change.has_leader()) return;
    const std::string epoch = absl::StrCat("leader epoch ", change.leader_epoch());
    if (change.leader() == kNoBroker.value()) {
      add_for(change, "leader_lost", epoch);
      return;
    }
    add_for(change, "leader_changed", epoch).set_broker(change.leader());
    if (change.has_lineage())
      add_for(change, "unclean_election", epoch).set_broker(change.leader());
  }

  void describe(const proto::Config& config) {
    const std::string what = absl::StrCat(config.has_value() ? "set " : "unset ", config.key());
    if (config.type() == proto::RESOURCE_TOPIC) {
      add("config_changed", what).set_topic(config.name());
    } else if (config.type() == proto::RESOURCE_BROKER) {
      add("config_changed",
          absl::StrCat(what, " for ", config.name().empty() ? "all brokers" : "broker ",
                       config.name()));
    } else if (config.type() == proto::RESOURCE_GROUP) {
      add("config_changed", absl::StrCat(what, " for a group"));
    } else if (config.type() == proto::RESOURCE_CLIENT_METRICS) {
      add("config_changed", absl::StrCat(what, " for client metrics"));
    } else if (config.type() == proto::RESOURCE_BROKER_FILE) {
      if (config.name() == metadata::kRecoveryResource) add("cluster_resumed");
    } else if (config.type() == proto::RESOURCE_CLIENT_QUOTA) {
      add("quota_changed");
    }
  }

  absl::FunctionRef<std::string(const Uuid&)> topic_name_;
  std::vector<proto::Event> events_;
};

}  // namespace

std::vector<proto::Event> events_of(const Record& record,
                                    absl::FunctionRef<std::string(const Uuid&)> topic_name) {
  return RecordDescriber(topic_name).describe(record);
}

std::string evidence_of(const proto::HandOver& record) {
  return absl::StrCat("controller ", record.from(), " reached ", record.reached_by_from(),
                      " broker(s) and controller ", record.to(), " reached ",
                      record.reached_by_to(), "; cut off from controller ", record.from(), ": ",
                      broker_list(record.cut_off()));
}

const std::set<std::string>& event_types() {
  static const std::set<std::string> kTypes = [] {
    std::set<std::string> types = {
        "broker_drained",   "broker_fenced",          "broker_registered",    "broker_stopping",
        "broker_undrained", "broker_unfenced",        "broker_unregistered",  "cluster_resumed",
        "config_changed",   "decommission_cancelled", "decommission_started", "feature_finalized",
        "isr_changed",      "leader_changed",         "leader_lost",          "partition_created",
        "quota_changed",    "replicas_changed",       "topic_created",        "topic_deleted",
        "topic_purged",     "topic_undeleted",        "unclean_election",     kControllerElected};
    types.insert({"broker_demoted", "broker_restored", "broker_sick"});
    types.insert({"controller_cut_off", "controller_handover"});
    for (int i = 0; i < Record::descriptor()->field_count(); ++i) {
      const google::protobuf::FieldDescriptor& kind = *Record::descriptor()->field(i);
      if (kind.number() == Record::kTenureFieldNumber) continue;  // shown as kControllerElected
      if (kind.number() == Record::kHandOverFieldNumber) continue;
      if (kind.number() > kLastDescribedRecord) types.insert(generic_type(kind));
    }
    return types;
  }();
  return kTypes;
}

}  // namespace barnabas::controller
