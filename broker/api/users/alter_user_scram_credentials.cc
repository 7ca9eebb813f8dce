// AlterUserScramCredentials (51). Forwarded. A salted password is enough to log in, so the broker
// derives the stored keys and forwards only those.

#include "kafka/messages/alter_user_scram_credentials.h"

#include <absl/strings/str_cat.h>

#include <map>
#include <utility>

#include "broker/api/forwarding.h"
#include "broker/api/table.h"
#include "common/utf8.h"
#include "metadata/values/scram_records.h"
#include "security/sasl/mechanism.h"
#include "security/sasl/scram.h"

namespace barnabas::api {
namespace {

// Groups the request's entries by user, in the order of first mention.
class UserChanges {
 public:
  proto::UserChange& of(std::string_view name) {
    const auto [place, is_new] = places_.try_emplace(name, static_cast<int>(names.size()));
    if (is_new) {
      names.push_back(name);
      // Protobuf strings must be UTF-8. Substitute a control character that the controller rejects.
      request.mutable_alter_users()->add_users()->set_name(is_utf8(name) ? std::string(name)
                                                                         : "\x7f");
    }
    return *request.mutable_alter_users()->mutable_users(place->second);
  }

  std::vector<std::string_view> names;
  proto::AdminRequest request;

 private:
  std::map<std::string_view, int> places_;
};

template <class Upsertion>
void add_upsertion(const Upsertion& upsertion, proto::UserChange& change) {
  proto::NewCredential& out = *change.add_set();
  out.set_mechanism(upsertion.mechanism);
  out.set_iterations(upsertion.iterations);
  out.set_salt(std::string(upsertion.salt.substr(0, sasl::kMaxSaltBytes + 1)));
  const std::optional<ScramHash> hash = sasl::hash_of_number(upsertion.mechanism);
  // Without keys, the controller refuses the credential.
  if (!hash.has_value() || upsertion.salted_password.size() != sasl::digest_size(*hash)) return;
  ScramCredential keys = sasl::derive_credential(*hash, upsertion.salted_password, "", 0);
  out.set_stored_key(std::move(keys.stored_key));
  out.set_server_key(std::move(keys.server_key));
}

void send_altered_users(const std::vector<std::string_view>& names, const Forwarded& forwarded,
                        Responder& responder) {
  const auto& results = forwarded.answer.alter_users().users();
  kafka::AlterUserScramCredentialsResponse response;
  for (int i = 0; i < static_cast<int>(names.size()); ++i) {
    auto& out = response.results.emplace_back();
    out.user = names[static_cast<size_t>(i)];
    const bool decided = i < results.size();
    out.error_code = decided ? static_cast<int16_t>(results[i].error().code())
                             : static_cast<int16_t>(forwarded.error);
    out.error_message = decided ? results[i].error().message() : forwarded.message;
    if (out.error_code == 0) out.error_message.reset();
  }
  responder.send(response, first_error_of(response.results));
}

// The error of the whole request, if this broker must not forward it.
std::optional<Forwarded> refuse_alter_users(size_t entries) {
  if (entries <= metadata::kMaxCredentialChanges) return std::nullopt;
  return Forwarded{
      kafka::ErrorCode::kInvalidRequest,
      absl::StrCat("A request has at most ", metadata::kMaxCredentialChanges, " entries."),
      {}};
}

}  // namespace

void handle_alter_user_scram_credentials(Services& services, Request request, Responder responder) {
  kafka::AlterUserScramCredentialsRequest message;
  if (!decode(request, message, responder)) return;
  const std::optional<Forwarded> refusal =
      refuse_alter_users(message.deletions.size() + message.upsertions.size());
  UserChanges changes;
  for (const auto& deletion : message.deletions) {
    changes.of(deletion.name).add_remove(deletion.mechanism);
  }
  for (const auto& upsertion : message.upsertions) {
    proto::UserChange& change = changes.of(upsertion.name);
    if (!refusal.has_value()) add_upsertion(upsertion, change);
  }
  if (refusal.has_value() || changes.names.empty()) {
    return send_altered_users(changes.names, refusal.value_or(Forwarded()), responder);
  }
  forward(
      services, request, std::move(changes.request), kForwardTimeoutMs,
      [names = std::move(changes.names), frame = request.frame, responder = std::move(responder)](
          const Forwarded& forwarded) mutable { send_altered_users(names, forwarded, responder); });
}

}  // namespace barnabas::api
