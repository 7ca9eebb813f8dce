// barnabas user list, add, passwd, delete.

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include "cli/commands/table.h"
#include "cli/commands/user/password_input.h"
#include "cli/output/json_text.h"
#include "client/operations/users.h"
#include "common/escape.h"
#include "security/sasl/mechanism.h"
#include "security/sasl/scram.h"

namespace barnabas::cli {
namespace {

struct PasswordOptions {
  std::string name;
  std::optional<std::string> password;
  std::string file;
  bool generate = false;
  std::string mechanism;
  int32_t iterations = sasl::kMinIterations;
};

Result<void> choose_password(PasswordOptions& options, bool is_new) {
  TRY(client::check_user_argument(options.name, is_new));
  if (options.generate) options.password = sasl::random_text();
  if (!options.password.has_value()) {
    TRY_ASSIGN(options.password, read_password(options.file, /*confirm=*/true));
  }
  return client::check_password_size(*options.password);
}

int set_password(const Context& context, const PasswordOptions& options, bool is_new) {
  const Output& output = context.output;
  const client::NewPassword password{options.name, *options.password, options.mechanism,
                                     options.iterations};
  TRY_OR_FAIL(output, client::set_password(context.client, password, is_new));
  if (output.data()) {
    Json result{{"name", options.name}};
    if (options.generate) result["password"] = *options.password;
    output.print_data(result);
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
  command.validate([&options, is_new](const Input&) -> Result<void> {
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
  std::vector<Json> rows;
  for (const proto::UserView& user : answer.users()) {
    std::vector<std::string> texts;
    std::vector<Json> objects;
    for (const proto::CredentialView& credential : user.credentials()) {
      const auto hash = sasl::hash_of_number(credential.mechanism());
      const std::string mechanism = hash.has_value() ? sasl::name_of(*hash) : "unknown";
      texts.push_back(absl::StrCat(mechanism, " (", credential.iterations(), " iterations)"));
      objects.push_back(Json{{"mechanism", mechanism}, {"iterations", credential.iterations()}});
    }
    table.add({user.name(), absl::StrJoin(texts, ", ")});
    rows.push_back(Json{{"name", user.name()}, {"credentials", objects}});
    if (output.quiet && !output.data()) output.out << escape_text(user.name()) << '\n';
  }
  if (output.data()) {
    output.print_data(Json{{"users", rows}}, "users");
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
    ASSIGN_OR_FAIL(context.output, const auto answer,
                   context.client.call(std::move(request), "list users"));
    print_users(context.output, answer.describe_users());
    return 0;
  };
}

void define_user_delete(Command& command) {
  auto& name = command.store<std::string>();
  command.option("name", name, "User name").required();
  command.validate(
      [&](const Input&) { return client::check_user_argument(name, /*is_new=*/false); });
  command.destroys(
      [&](const Context&) { return "deletes user " + name + " and ends its connections"; });
  command.run = [&](const Context& context) {
    const Output& output = context.output;
    ASSIGN_OR_FAIL(output, const auto note, client::delete_user(context.client, name));
    if (output.data()) output.print_data(Json{{"name", name}});
    output.note(note);
    return 0;
  };
}

}  // namespace barnabas::cli
