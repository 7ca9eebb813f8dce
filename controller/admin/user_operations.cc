// Lists users, and changes their SCRAM credentials and delegation tokens.

#include <absl/strings/str_cat.h>

#include <map>
#include <set>

#include "controller/admin/operations.h"
#include "controller/decide/tokens.h"
#include "metadata/values/scram_records.h"
#include "security/sasl/mechanism.h"
#include "security/sasl/messages.h"
#include "security/sasl/scram.h"

namespace barnabas::controller {
namespace {

constexpr size_t kMaxUsers = 100'000;

Failure no_such_user() {
  return {ErrorCode::kResourceNotFound, "The user has no SCRAM credential."};
}

Failure check_new_credential(ScramHash hash, const proto::NewCredential& credential) {
  if (credential.iterations() < sasl::kMinIterations ||
      credential.iterations() > sasl::kMaxIterations) {
    return {ErrorCode::kUnacceptableCredential,
            absl::StrCat("The iteration count must be ", sasl::kMinIterations, " to ",
                         sasl::kMaxIterations, ".")};
  }
  if (credential.salt().empty() || credential.salt().size() > sasl::kMaxSaltBytes) {
    return {ErrorCode::kUnacceptableCredential,
            absl::StrCat("The salt must have 1 to ", sasl::kMaxSaltBytes, " bytes.")};
  }
  const size_t size = sasl::digest_size(hash);
  if (credential.stored_key().size() != size || credential.server_key().size() != size) {
    return {ErrorCode::kUnacceptableCredential,
            absl::StrCat("The salted password and the keys of ", sasl::name_of(hash), " must have ",
                         size, " bytes.")};
  }
  return {};
}

// Applies the change to `user`, which is not usable after a failure.
Failure change_user(const proto::UserChange& change, ScramUser& user) {
  if (const absl::Status name = sasl::check_user_name(change.name()); !name.ok()) {
    return {ErrorCode::kUnacceptableCredential,
            absl::StrCat("Invalid user: ", name.message(), ".")};
  }
  if (change.precondition() == proto::UserChange::MUST_BE_NEW && !user.empty()) {
    return {ErrorCode::kDuplicateResource, "The user already exists."};
  }
  if (change.precondition() == proto::UserChange::MUST_EXIST && user.empty()) return no_such_user();

  std::vector<int> mechanisms(change.remove().begin(), change.remove().end());
  for (const proto::NewCredential& one : change.set()) mechanisms.push_back(one.mechanism());
  std::set<int> seen;
  for (int mechanism : mechanisms) {
    if (!sasl::hash_of_number(mechanism).has_value()) {
      return {ErrorCode::kUnsupportedSaslMechanism,
              "The mechanism must be SCRAM-SHA-256 (1) or SCRAM-SHA-512 (2)."};
    }
    if (!seen.insert(mechanism).second) {
      return {ErrorCode::kDuplicateResource, "The request changes one credential twice."};
    }
  }
  for (int mechanism : change.remove()) {
    const ScramHash hash = *sasl::hash_of_number(mechanism);
    if (user.erase(hash) == 0) {
      return {ErrorCode::kResourceNotFound,
              absl::StrCat("The user has no ", sasl::name_of(hash), " credential.")};
    }
  }
  if (change.remove_others()) user.clear();
  for (const proto::NewCredential& one : change.set()) {
    const ScramHash hash = *sasl::hash_of_number(one.mechanism());
    if (Failure failure = check_new_credential(hash, one); failure.failed()) return failure;
    user[hash] = {one.iterations(), one.salt(), one.stored_key(), one.server_key()};
  }
  return {};
}

void add_user_records(const std::string& name, const ScramUser& before, ScramUser after,
                      proto::Decision& decision) {
  for (const auto& [hash, credential] : before) {
    if (const auto kept = after.find(hash); kept != after.end()) {
      if (kept->second == credential) after.erase(kept);
      continue;
    }
    proto::ScramCredential& record = *decision.add_records()->mutable_scram_credential();
    record.set_user(name);
    record.set_mechanism(static_cast<int32_t>(hash));
    record.set_removed(true);
  }
  metadata::for_each_scram_record(
      name, after, [&](const proto::Record& record) { *decision.add_records() = record; });
}

DecidedOrRefused<proto::AlterUsersAnswer> decide_alter_users(
    const metadata::Image& image, const proto::AlterUsersRequest& request) {
  DecidedOrRefused<proto::AlterUsersAnswer> out;
  if (static_cast<size_t>(request.users_size()) > metadata::kMaxCredentialChanges) {
    out.failure = {
        ErrorCode::kInvalidRequest,
        absl::StrCat("A request changes at most ", metadata::kMaxCredentialChanges, " users.")};
  }
  if (out.failure.failed()) return out;

  std::map<std::string_view, int> mentions;
  for (const proto::UserChange& change : request.users()) ++mentions[change.name()];
  size_t user_count = image.users().size();
  std::set<std::string> deleted;
  for (const proto::UserChange& change : request.users()) {
    const auto found = image.users().find(change.name());
    const ScramUser before = found == image.users().end() ? ScramUser() : found->second;
    ScramUser after = before;
    Failure failure = change_user(change, after);
    if (!failure.failed() && mentions[change.name()] > 1) {
      failure = {ErrorCode::kDuplicateResource, "The request names this user more than once."};
    }
    if (!failure.failed() && before.empty() && !after.empty() && ++user_count > kMaxUsers) {
      failure = {ErrorCode::kPolicyViolation,
                 absl::StrCat("A cluster has at most ", kMaxUsers, " users.")};
    }
    proto::AlteredUser& result = *out.answer.add_users();
    result.set_name(std::string(cut_utf8(change.name(), sasl::kMaxUserNameBytes)));
    if (failure.failed()) {
      set_error(result.mutable_error(), failure);
    } else {
      if (!before.empty() && after.empty()) deleted.insert("User:" + change.name());
      add_user_records(change.name(), before, std::move(after), out.decision);
    }
  }
  end_tokens_of(image, deleted, out.decision);
  return out;
}

void add_user_view(const std::string& name, const ScramUser& user,
                   proto::DescribeUsersAnswer& answer) {
  proto::UserView& view = *answer.add_users();
  view.set_name(name);
  if (user.empty()) set_error(view.mutable_error(), no_such_user());
  for (const auto& [hash, credential] : user) {
    proto::CredentialView& out = *view.add_credentials();
    out.set_mechanism(static_cast<int32_t>(hash));
    out.set_iterations(credential.iterations);
  }
}

}  // namespace

proto::Decision handle_alter_users(const ChangeContext& context, const proto::AdminRequest& request,
                                   proto::AdminAnswer& answer) {
  return context.finish(decide_alter_users(context.image, request.alter_users()),
                        answer.mutable_alter_users(), answer);
}

proto::Decision handle_alter_token(const ChangeContext& context, const proto::AdminRequest& request,
                                   proto::AdminAnswer& answer) {
  return context.finish(decide_alter_token(context.image, request.alter_token()),
                        answer.mutable_alter_token(), answer);
}

void handle_describe_users(const QueryContext& context, const proto::AdminRequest& request,
                           proto::AdminAnswer& answer) {
  const ScramUsers& users = context.image.users();
  proto::DescribeUsersAnswer& out = *answer.mutable_describe_users();
  if (request.describe_users().names().empty()) {
    for (const auto& [name, user] : users) add_user_view(name, user, out);
  }
  for (const std::string& name : request.describe_users().names()) {
    const auto found = users.find(name);
    add_user_view(name, found == users.end() ? ScramUser() : found->second, out);
  }
}

}  // namespace barnabas::controller
