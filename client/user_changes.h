// Builds the admin request that sets a user's password.

#pragma once

#include <string>
#include <vector>

#include "proto/admin.pb.h"
#include "security/sasl/scram.h"

namespace barnabas::client {

// Replaces all credentials of the user, so that no earlier password stays valid.
inline proto::UserChange password_change(const std::string& name, const std::string& password,
                                         const std::vector<ScramHash>& hashes, int32_t iterations) {
  proto::UserChange change;
  change.set_name(name);
  change.set_remove_others(true);
  for (ScramHash hash : hashes) {
    const ScramCredential credential = sasl::make_credential(hash, password, iterations);
    proto::NewCredential& out = *change.add_set();
    out.set_mechanism(static_cast<int32_t>(hash));
    out.set_iterations(credential.iterations);
    out.set_salt(credential.salt);
    out.set_stored_key(credential.stored_key);
    out.set_server_key(credential.server_key);
  }
  return change;
}

}  // namespace barnabas::client
