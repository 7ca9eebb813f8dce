// Adds and deletes SCRAM users. Passwords are hashed here and never leave this process.

#pragma once

#include <optional>
#include <string>

#include "client/admin_client.h"
#include "security/sasl/scram.h"

namespace barnabas::client {

struct NewPassword {
  std::string name;
  std::string password;
  std::string mechanism = {};  // empty: both
  int32_t iterations = sasl::kMinIterations;
};

Result<void> check_user_argument(const std::string& name, bool is_new);
Result<void> check_password_size(const std::string& password);

Result<void> set_password(AdminClient& client, const NewPassword& options, bool is_new);
// Returns a note for the caller.
Result<std::string> delete_user(AdminClient& client, const std::string& name);

}  // namespace barnabas::client
