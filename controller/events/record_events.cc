#include "controller/events/record_events.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_format.h>
#include <absl/strings/str_join.h>
#include <glog/logging.h>
#include <google/protobuf/descriptor.h>

#include "common/utf8.h"
#include "metadata/records.h"
#include "metadata/recovery.h"
#include "metadata/rules/client_quotas.h"
#include "metadata/settings/runtime_keys.h"
#include "security/acl/acl_fields.h"
#include "security/sasl/mechanism.h"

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

std::string event_text(const std::string& text) {
  if (text.size() <= kMaxEventTextBytes) return text;
  return std::string(cut_utf8(text, kMaxEventTextBytes - 3)) + "...";
}

// "set retention.ms=60000", or "unset retention.ms".
std::string assignment_text(const proto::Config& config, const std::string& value) {
  return config.has_value() ? absl::StrCat("set ", config.key(), "=", value)
                            : absl::StrCat("unset ", config.key());
}

// "the default client-id and user alice"
std::string quota_entity_text(const std::string& resource) {
  std::vector<std::string> parts;
  for (const auto& [type, name] : metadata::quota_entity_named(resource)) {
    parts.push_back(name.has_value() ? absl::StrCat(type, " ", *name) : "the default " + type);
  }
  return absl::StrJoin(parts, " and ");
}

class RecordDescriber {
 public:
  RecordDescriber(const proto::Decision& decision,
                  absl::FunctionRef<std::string(const Uuid&)> topic_name)
      : decision_(decision), topic_name_(topic_name) {}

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
    } else if (record.has_acl()) {
      add("acl_changed", absl::StrCat(record.acl().removed() ? "removed " : "added ",
                                      acl::to_string(acl::acl_of(record.acl()))));
    } else if (record.has_scram_credential()) {
      describe(record.scram_credential());
    } else if (record.has_quorum_request()) {
      add("quorum_change_requested", record.quorum_request().description());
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
    event.set_detail(event_text(detail));
    if (!decision_.author().principal().empty()) {
      event.set_principal(decision_.author().principal());
      event.set_host(decision_.author().host());
    }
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

  void describe(const proto::ScramCredential& credential) {
    add("scram_credential_changed",
        absl::StrCat(credential.removed() ? "removed" : "set", " the ",
                     sasl::name_of(static_cast<ScramHash>(credential.mechanism())),
                     " password of user ", credential.user()));
  }

  void describe(const proto::PartitionChange& change) {
    describe_replicas_and_leader(change);
    // A move that waits, or whose throttle changes, leaves the replicas as they are.
    if (change.has_replicas()) return;
    if (change.has_target()) {
      add_for(change, "move_changed", absl::StrCat("target ", broker_list(change.target().ids())));
    } else if (change.has_move_throttle()) {
      add_for(change, "move_changed", absl::StrCat("throttle ", change.move_throttle()));
    }
  }

  void describe_replicas_and_leader(const proto::PartitionChange& change) {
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
    const std::string& name = config.name();
    if (config.type() == proto::RESOURCE_TOPIC) {
      add_setting(config, "", "").set_topic(name);
    } else if (config.type() == proto::RESOURCE_BROKER) {
      const std::string owner = name.empty() ? " for all brokers" : " for broker " + name;
      add_setting(config, owner, owner);
    } else if (config.type() == proto::RESOURCE_GROUP) {
      add_setting(config, " for a group", " for group " + name).set_group(name);
    } else if (config.type() == proto::RESOURCE_CLIENT_METRICS) {
      add_setting(config, " for client metrics", " for client metrics " + name);
    } else if (config.type() == proto::RESOURCE_BROKER_FILE) {
      if (name == metadata::kRecoveryResource) add("cluster_resumed");
    } else if (config.type() == proto::RESOURCE_CLIENT_QUOTA) {
      describe_quota(config);
    } else if (config.type() == proto::RESOURCE_MIRROR) {
      describe_mirror(config);
    } else if (config.type() == proto::RESOURCE_DELEGATION_TOKEN) {
      describe_token(config);
    }
  }

  proto::Event& add_setting(const proto::Config& config, const std::string& public_owner,
                            const std::string& owner) {
    proto::Event& event = add("config_changed", absl::StrCat(config.has_value() ? "set " : "unset ",
                                                             config.key(), public_owner));
    const std::string value = metadata::is_public_key(config.key()) ? config.value() : "[hidden]";
    event.set_change(event_text(assignment_text(config, value) + owner));
    return event;
  }

  void describe_quota(const proto::Config& config) {
    // The stored 17 digits would show 0.1 as 0.10000000000000001.
    double limit = 0;
    const std::string value =
        absl::SimpleAtod(config.value(), &limit) ? absl::StrFormat("%.15g", limit) : config.value();
    add("quota_changed")
        .set_change(event_text(assignment_text(config, value) + " for " +
                               quota_entity_text(config.name())));
  }

  // A mirror has one record for each of its keys, and only its creation and deletion write "id".
  void describe_mirror(const proto::Config& config) {
    if (config.key() != "id") {
      if (sibling_of(config, "id") != nullptr) return;
      add("mirror_changed", assignment_text(config, config.value()) + " for " + config.name());
    } else if (!config.has_value()) {
      add("mirror_deleted", config.name());
    } else {
      const proto::Config* const source = sibling_of(config, "bootstrap");
      add("mirror_created", config.name() + (source == nullptr ? "" : " from " + source->value()));
    }
  }

  // Likewise, and only a token's creation and removal write "owner".
  void describe_token(const proto::Config& config) {
    if (config.key() != "expiry.ms") return;
    const std::string token = "token " + config.name();
    std::string text = "removed " + token;
    if (config.has_value()) {
      const proto::Config* const owner = sibling_of(config, "owner");
      text = owner == nullptr ? assignment_text(config, config.value()) + " for " + token
                              : "created " + token + " for " + owner->value();
    }
    add("token_changed").set_change(event_text(text));
  }

  // The decision's record for another key of the same resource, or null.
  const proto::Config* sibling_of(const proto::Config& config, const char* key) const {
    for (const Record& record : decision_.records()) {
      const proto::Config& other = record.config();
      if (other.type() == config.type() && other.key() == key && other.name() == config.name()) {
        return &other;
      }
    }
    return nullptr;
  }

  const proto::Decision& decision_;
  absl::FunctionRef<std::string(const Uuid&)> topic_name_;
  std::vector<proto::Event> events_;
};

}  // namespace

std::vector<proto::Event> events_of(const Record& record, const proto::Decision& decision,
                                    absl::FunctionRef<std::string(const Uuid&)> topic_name) {
  return RecordDescriber(decision, topic_name).describe(record);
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
    types.insert({"controller_cut_off", "controller_handover", "quorum_change_requested"});
    types.insert({"mirror_changed", "mirror_created", "mirror_deleted"});
    types.insert({"move_changed", "token_changed"});
    for (int i = 0; i < Record::descriptor()->field_count(); ++i) {
      const google::protobuf::FieldDescriptor& kind = *Record::descriptor()->field(i);
      if (kind.number() == Record::kTenureFieldNumber) continue;  // shown as kControllerElected
      if (kind.number() == Record::kHandOverFieldNumber) continue;
      if (kind.number() == Record::kQuorumRequestFieldNumber) continue;
      if (kind.number() > kLastDescribedRecord) types.insert(generic_type(kind));
    }
    return types;
  }();
  return kTypes;
}

}  // namespace barnabas::controller
