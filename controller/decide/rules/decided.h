// The result of a decide function: records to commit, and the response to send after the commit.
//
// A decide function is a pure function of the working image and a command. If it returns no
// records, the response depends only on the image, and waits until that image has committed (S3).

#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "common/utf8.h"
#include "kafka/errors.h"
#include "metadata/image.h"
#include "proto/admin.pb.h"
#include "proto/metadata.pb.h"

namespace barnabas::controller {

using kafka::ErrorCode;

template <class Answer>
struct Decided {
  proto::Decision decision;
  Answer answer;
};

struct Limits {
  // Per decision, to keep a Raft entry far below its byte limit. The changes that safety needs come
  // first, and those that do not fit are left to Repair (S1).
  size_t max_changes = 10'000;
  size_t max_bytes = size_t{2} << 20;       // of new topics; the entry also holds the response
  size_t max_request_partitions = 100'000;  // over all new topics of one request
  size_t max_preferred_elections = 1'000;
  int64_t producer_id_block = 1'000;
  uint64_t producer_id_starts = 1'000'000'000;  // from which a new cluster draws its first id
  bool may_delete_topics = true;                // delete.topic.enable in this controller's file
};

struct Failure {
  ErrorCode code = ErrorCode::kNone;
  std::string message;
  bool failed() const { return code != ErrorCode::kNone; }
};

// For requests that succeed or fail as a whole.
template <class Answer>
struct DecidedOrRefused : Decided<Answer> {
  Failure failure;
};

inline ErrorCode code_of(const proto::Error& error) { return static_cast<ErrorCode>(error.code()); }

inline void set_error(proto::Error* error, ErrorCode code, std::string_view message) {
  error->set_code(static_cast<int32_t>(code));
  error->set_message(readable_utf8(message));  // the message may quote client input
}
inline void set_error(proto::Error* error, const Failure& failure) {
  set_error(error, failure.code, failure.message);
}

inline Failure unknown_topic(const std::string& name) {
  return {ErrorCode::kUnknownTopicOrPartition, "Topic '" + name + "' does not exist."};
}

inline Failure unknown_broker(int32_t id) {
  return {ErrorCode::kBrokerIdNotRegistered,
          "Broker " + std::to_string(id) + " is not registered."};
}

// The record deletes the key unless the caller sets a value.
inline proto::Config& add_config(proto::Decision& decision, proto::ResourceType type,
                                 const std::string& name, const std::string& key) {
  proto::Config& record = *decision.add_records()->mutable_config();
  record.set_type(type);
  record.set_name(name);
  record.set_key(key);
  return record;
}

}  // namespace barnabas::controller
