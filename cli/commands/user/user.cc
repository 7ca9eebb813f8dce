// barnabas user list, add, passwd, delete. Passwords are hashed here and never leave this process.

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include "cli/commands/table.h"
#include "cli/commands/user/password_input.h"
#include "cli/output/json_text.h"
#include "client/user_changes.h"
#include "common/escape.h"
#include "security/sasl/mechanism.h"
#include "security/sasl/messages.h"
#include "security/sasl/scram.h"

namespace barnabas::cli {
namespace {

constexpr int kNoSuchUserCode = 91;
constexpr int kUserExistsCode = 92;

Problem user_problem(const proto::Error& error, const std::string& tried, const std::string& name) {
  Problem problem = client::problem_of(error.code(), error.message(), tried, "");
  if (error.code() == kNoSuchUserCode) {
    problem.exit = ExitCode::kNotFound;
    problem.cause = "the name is misspelt, or the user is defined in a JAAS line";
    problem.next = "barnabas user list";
  } else if (error.code() == kUserExistsCode) {
    problem.exit = ExitCode::kExists;
    problem.cause = "the user was added before";
    problem.next = "barnabas user passwd " + shell_quote(name);
  }
  return problem;
}

std::optional<Problem> check_user_argument(const std::string& name) {
  const absl::Status status = sasl::check_user_name(name);
  if (status.ok()) return std::nullopt;
  return usage_problem(std::string(status.message()), "a user name is printable text",
                       "barnabas user list");
}

struct PasswordOptions {
  std::string name;
  std::optional<std::string> password;
  std::string file;
  bool generate = false;
  std::string mechanism;
  int32_t iterations = sasl::kMinIterations;
};

std::optional<Problem> choose_password(PasswordOptions& options, bool is_new) {
  if (auto problem = check_user_argument(options.name)) return problem;
  if (is_new && options.name.find(':') != std::string::npos) {
    return usage_problem("the user name contains ':'",
                         "ACLs name the user alice as User:alice, but this command takes alice",
                         "barnabas user add alice");
  }
  if (options.generate) options.password = sasl::random_text();
  if (!options.password.has_value()) {
    auto password = read_password(options.file, /*confirm=*/true);
    if (!password.ok()) return password.problem();
    options.password = password.value();
  }
  if (options.password->empty() || options.password->size() > sasl::kMaxPasswordBytes) {
    return usage_problem(absl::StrCat("a password has 1 to ", sasl::kMaxPasswordBytes, " bytes"),
                         "there is no default password", "use --generate for a random one");
  }
  return std::nullopt;
}

int set_password(const Context& context, const PasswordOptions& options, bool is_new) {
  const Output& output = context.output;
  std::vector<ScramHash> hashes;
  for (ScramHash hash : sasl::kScramHashes) {
    if (options.mechanism.empty() || options.mechanism == sasl::name_of(hash))
      hashes.push_back(hash);
  }
  proto::AdminRequest request;
  proto::UserChange& change = *request.mutable_alter_users()->add_users();
  change = client::password_change(options.name, *options.password, hashes, options.iterations);
  change.set_precondition(is_new ? proto::UserChange::MUST_BE_NEW : proto::UserChange::MUST_EXIST);
  const std::string tried = (is_new ? "add user " : "change the password of ") + options.name;
  const auto answer = context.client.call(std::move(request), tried);
  if (!answer.ok()) return output.fail(answer.problem());
  for (const proto::AlteredUser& user : answer.value().alter_users().users()) {
    if (user.error().code() != 0)
      return output.fail(user_problem(user.error(), tried, options.name));
  }
  if (output.data()) {
    JsonObject result;
    result.add("name", options.name);
    if (options.generate) result.add("password", *options.password);
    output.print_data(result.text());
    return 0;
  }
  output.note((is_new ? "added user " : "changed the password of ") + options.name);
  if (options.generate) output.out << *options.password << '\n';
  return 0;
}

void define_password_command(Command& command, bool is_new) {
  auto& options = command.store<PasswordOptions>();
  command.option("name", options.name, "User name").required();
  command.option("--password-file", options.file,
                 "Read the password from the first line of this file (default: stdin)");
  command.option("--generate", options.generate, "Generate a password and print it")
      .excludes("--password-file");
  command.option("--password", options.password, "The password; other local users can see it");
  command.option("--mechanism", options.mechanism, "Store only this credential (default: both)")
      .one_of({"SCRAM-SHA-256", "SCRAM-SHA-512"});
  command.option("--iterations", options.iterations, "Iterations of the hash (default: 4096)")
      .range(sasl::kMinIterations, sasl::kMaxIterations);
  command.validate([&options, is_new](const Input&) -> std::optional<Problem> {
    if (options.password.has_value() && (options.generate || !options.file.empty())) {
      return usage_problem("--password excludes --generate and --password-file",
                           "a user has one password", "give one of them");
    }
    return choose_password(options, is_new);
  });
  command.run = [&options, is_new](const Context& context) {
    return set_password(context, options, is_new);
  };
}

void print_users(const Output& output, const proto::DescribeUsersAnswer& answer) {
  Table table({{"user"}, {"credentials"}});
  std::vector<std::string> rows;
  for (const proto::UserView& user : answer.users()) {
    std::vector<std::string> texts;
    std::vector<std::string> objects;
    for (const proto::CredentialView& credential : user.credentials()) {
      const auto hash = sasl::hash_of_number(credential.mechanism());
      const std::string mechanism = hash.has_value() ? sasl::name_of(*hash) : "unknown";
      texts.push_back(absl::StrCat(mechanism, " (", credential.iterations(), " iterations)"));
      objects.push_back(JsonObject()
                            .add("mechanism", mechanism)
                            .add("iterations", credential.iterations())
                            .text());
    }
    table.add({user.name(), absl::StrJoin(texts, ", ")});
    rows.push_back(
        JsonObject().add("name", user.name()).add_json("credentials", json_list(objects)).text());
    if (output.quiet && !output.data()) output.out << escape_text(user.name()) << '\n';
  }
  if (output.data()) {
    output.print_data(JsonObject().add_json("users", json_list(rows)).text(), "users");
  } else if (!output.quiet) {
    output.print(table);
  }
}

}  // namespace

void define_user_add(Command& command) { define_password_command(command, /*is_new=*/true); }

void define_user_passwd(Command& command) { define_password_command(command, /*is_new=*/false); }

void define_user_list(Command& command) {
  command.run = [](const Context& context) {
    proto::AdminRequest request;
    request.mutable_describe_users();
    const auto answer = context.client.call(std::move(request), "list users");
    if (!answer.ok()) return context.output.fail(answer.problem());
    print_users(context.output, answer.value().describe_users());
    return 0;
  };
}

void define_user_delete(Command& command) {
  auto& name = command.store<std::string>();
  command.option("name", name, "User name").required();
  command.validate([&](const Input&) { return check_user_argument(name); });
  command.destroys(
      [&](const Context&) { return "deletes user " + name + " and ends its connections"; });
  command.run = [&](const Context& context) {
    const Output& output = context.output;
    proto::AdminRequest request;
    proto::UserChange& change = *request.mutable_alter_users()->add_users();
    change.set_name(name);
    change.set_remove_others(true);
    change.set_precondition(proto::UserChange::MUST_EXIST);
    const std::string tried = "delete user " + name;
    const auto answer = context.client.call(std::move(request), tried);
    if (!answer.ok()) return output.fail(answer.problem());
    for (const proto::AlteredUser& user : answer.value().alter_users().users()) {
      if (user.error().code() != 0) return output.fail(user_problem(user.error(), tried, name));
    }
    if (output.data()) output.print_data(JsonObject().add("name", name).text());
    output.note("deleted user " + name + "; its ACLs remain");
    return 0;
  };
}

}  // namespace barnabas::cli
