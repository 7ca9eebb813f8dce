// The members of one group of any kind, by member id and by instance id (KIP-345).

#pragma once

#include <absl/container/btree_map.h>
#include <glog/logging.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "kafka/errors.h"

namespace barnabas::group {

struct MemberIdentity {
  // Members' keys point into these two. Change them only while the member is not in a Members.
  std::string id;
  std::optional<std::string> instance_id;  // set for a static member

  std::string client_id;
  std::string client_host;
};

// Iterates over pairs of id and member, sorted by id. A member's address never changes.
template <class MemberType>
class Members {
 public:
  auto begin() const { return by_id_.begin(); }
  auto end() const { return by_id_.end(); }
  size_t size() const { return by_id_.size(); }
  bool empty() const { return by_id_.empty(); }

  MemberType* find(std::string_view id) const {
    const auto found = by_id_.find(id);
    return found == by_id_.end() ? nullptr : found->second.get();
  }
  MemberType* find_static(std::string_view instance_id) const {
    const auto found = by_instance_id_.find(instance_id);
    return found == by_instance_id_.end() ? nullptr : found->second;
  }
  // UNKNOWN_MEMBER_ID or FENCED_INSTANCE_ID unless the ids belong to a current member.
  kafka::ErrorCode check(std::string_view id, const std::optional<std::string>& instance_id) const {
    const MemberType* member = instance_id.has_value() ? find_static(*instance_id) : find(id);
    if (member == nullptr) return kafka::ErrorCode::kUnknownMemberId;
    return member->id == id ? kafka::ErrorCode::kNone : kafka::ErrorCode::kFencedInstanceId;
  }

  // Replaces a member with the same id. The instance id must be unused.
  MemberType& add(std::unique_ptr<MemberType> owned) {
    MemberType& member = *owned;
    if (find(member.id) != nullptr) take(member.id);
    by_id_.emplace(member.id, std::move(owned));
    if (member.instance_id.has_value()) {
      const bool is_new = by_instance_id_.emplace(*member.instance_id, &member).second;
      CHECK(is_new) << "an instance id is in use";
    }
    return member;
  }
  std::unique_ptr<MemberType> take(std::string_view id) {
    const auto found = by_id_.find(id);
    CHECK(found != by_id_.end()) << "member " << id << " is not in the group";
    std::unique_ptr<MemberType> member = std::move(found->second);
    by_id_.erase(found);
    if (member->instance_id.has_value()) by_instance_id_.erase(*member->instance_id);
    return member;
  }
  void rename(MemberType& member, std::string new_id) {
    std::unique_ptr<MemberType> owned = take(member.id);
    owned->id = std::move(new_id);
    add(std::move(owned));
  }

 private:
  absl::btree_map<std::string_view, std::unique_ptr<MemberType>> by_id_;
  absl::btree_map<std::string_view, MemberType*> by_instance_id_;
};

}  // namespace barnabas::group
