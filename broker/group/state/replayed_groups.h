// The last value of each key of one kind's groups, while the log is replayed. Compaction removes
// records out of order, so the groups are built only at the end.

#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "broker/group/state/record_codec.h"
#include "common/status.h"

namespace barnabas::group {

class ReplayedGroups {
 public:
  // By record id, and member id or regular expression.
  using Values = std::map<std::pair<int16_t, std::string>, std::string>;

  // `what` names the kind in errors. DATA_LOSS: the record is damaged.
  template <class Key, class Value>
  absl::Status store(std::string_view key_bytes, std::optional<std::string_view> value_bytes,
                     absl::string_view what) {
    ByteReader in(key_bytes);
    const int16_t record_id = in.read_int16();
    Key key;
    RETURN_IF_ERROR(decode_message(in, 0, what, key));
    Values::key_type slot{record_id, ""};
    if constexpr (requires { key.member_id; }) slot.second = key.member_id;
    if constexpr (requires { key.regular_expression; }) slot.second = key.regular_expression;
    if (value_bytes.has_value()) {
      Value value;
      RETURN_IF_ERROR(decode_value(*value_bytes, what, value));
      groups_[std::string(key.group_id)][std::move(slot)] = *value_bytes;
      return absl::OkStatus();
    }
    const auto group = groups_.find(std::string(key.group_id));
    if (group == groups_.end()) return absl::OkStatus();
    group->second.erase(slot);
    if (group->second.empty()) groups_.erase(group);
    return absl::OkStatus();
  }

  // The groups that have a record with this id.
  std::vector<std::string> ids_with(int16_t record_id) const {
    std::vector<std::string> found;
    for (const auto& [id, values] : groups_) {
      if (values.contains({record_id, ""})) found.push_back(id);
    }
    return found;
  }
  const Values& values_of(const std::string& group) const { return groups_.at(group); }
  // For bytes that store() has accepted. The result borrows from them.
  template <class Value>
  static Value decoded(std::string_view bytes) {
    Value value;
    CHECK(decode_value(bytes, "group", value).ok()) << "a stored record has changed";
    return value;
  }
  void clear() { groups_.clear(); }

 private:
  std::map<std::string, Values> groups_;
};

}  // namespace barnabas::group
