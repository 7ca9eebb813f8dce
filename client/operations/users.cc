#include "client/operations/users.h"

#include <absl/strings/str_cat.h>

#include "client/operations/arguments.h"
#include "client/user_changes.h"
#include "common/escape.h"
#include "kafka/errors.h"
#include "security/sasl/mechanism.h"
#include "security/sasl/messages.h"

namespace barnabas::client {
namespace {

constexpr ErrorCode kNoSuchUserCode = ErrorCode::kResourceNotFound;
constexpr ErrorCode kUserExistsCode = ErrorCode::kDuplicateResource;

Problem user_problem(const proto::Error& error, const std::string& tried, const std::string& name) {
  Problem problem = problem_of(error_of(error), error.message(), tried, "");
  if (error_of(error) == kNoSuchUserCode) {
    problem.exit = ExitCode::kNotFound;
    problem.cause = "the name is misspelt, or the user is defined in a JAAS line";
    problem.next = "barnabas user list";
  } else if (error_of(error) == kUserExistsCode) {
    problem.exit = ExitCode::kExists;
    problem.cause = "the user was added before";
    problem.next = "barnabas user passwd " + shell_quote(name);
  }
  return problem;
}

Result<void> alter_user(AdminClient& client, proto::UserChange change, const std::string& tried) {
  const std::string name = change.name();
  proto::AdminRequest request;
  *request.mutable_alter_users()->add_users() = std::move(change);
  TRY_ASSIGN(const auto answer, client.call(std::move(request), tried));
  for (const proto::AlteredUser& user : answer.alter_users().users()) {
    if (error_of(user) != ErrorCode::kNone) return user_problem(user.error(), tried, name);
  }
  return {};
}

}  // namespace

Result<void> check_user_argument(const std::string& name, bool is_new) {
  if (const absl::Status status = sasl::check_user_name(name); !status.ok()) {
    return usage_problem(std::string(status.message()), "a user name is printable text",
                         "barnabas user list");
  }
  if (is_new && name.find(':') != std::string::npos) {
    return usage_problem("the user name contains ':'",
                         "ACLs name the user alice as User:alice, but this command takes alice",
                         "barnabas user add alice");
  }
  return {};
}

Result<void> check_password_size(const std::string& password) {
  if (password.empty() || password.size() > sasl::kMaxPasswordBytes) {
    return usage_problem(absl::StrCat("a password has 1 to ", sasl::kMaxPasswordBytes, " bytes"),
                         "there is no default password", "use --generate for a random one");
  }
  return {};
}

Result<void> set_password(AdminClient& client, const NewPassword& options, bool is_new) {
  std::vector<ScramHash> hashes;
  for (ScramHash hash : sasl::kScramHashes) {
    if (options.mechanism.empty() || options.mechanism == sasl::name_of(hash))
      hashes.push_back(hash);
  }
  proto::UserChange change =
      password_change(options.name, options.password, hashes, options.iterations);
  change.set_precondition(is_new ? proto::UserChange::MUST_BE_NEW : proto::UserChange::MUST_EXIST);
  return alter_user(client, std::move(change),
                    (is_new ? "add user " : "change the password of ") + options.name);
}

Result<std::string> delete_user(AdminClient& client, const std::string& name) {
  proto::UserChange change;
  change.set_name(name);
  change.set_remove_others(true);
  change.set_precondition(proto::UserChange::MUST_EXIST);
  TRY(alter_user(client, std::move(change), "delete user " + name));
  return "deleted user " + name + "; its ACLs remain";
}

}  // namespace barnabas::client
