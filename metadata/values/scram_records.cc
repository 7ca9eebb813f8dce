#include "metadata/values/scram_records.h"

#include <glog/logging.h>

namespace barnabas::metadata {

void apply_scram_record(const proto::ScramCredential& record, ScramUsers& users) {
  const auto hash = static_cast<ScramHash>(record.mechanism());
  CHECK(hash == ScramHash::kSha256 || hash == ScramHash::kSha512)
      << "unknown SCRAM mechanism " << record.mechanism();
  ScramUser& user = users[record.user()];
  if (!record.removed()) {
    user[hash] = {record.iterations(), record.salt(), record.stored_key(), record.server_key()};
    return;
  }
  CHECK_EQ(user.erase(hash), size_t{1}) << "a record removes a credential that does not exist";
  if (user.empty()) users.erase(record.user());
}

void for_each_scram_record(const std::string& name, const ScramUser& user,
                           absl::FunctionRef<void(const proto::Record&)> each) {
  proto::Record record;
  proto::ScramCredential& out = *record.mutable_scram_credential();
  out.set_user(name);
  for (const auto& [hash, credential] : user) {
    out.set_mechanism(static_cast<int32_t>(hash));
    out.set_iterations(credential.iterations);
    out.set_salt(credential.salt);
    out.set_stored_key(credential.stored_key);
    out.set_server_key(credential.server_key);
    each(record);
  }
}

}  // namespace barnabas::metadata
