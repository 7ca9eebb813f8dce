#include "cli/kafka_tools/user_credentials.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <deque>

#include "common/config/properties.h"
#include "common/escape.h"
#include "kafka/errors.h"
#include "kafka/messages/alter_user_scram_credentials.h"
#include "kafka/messages/describe_user_scram_credentials.h"
#include "security/sasl/mechanism.h"
#include "security/sasl/scram.h"

namespace barnabas::cli::kafka_tools {
namespace {

Result<ScramHash> credential_hash(const std::string& key) {
  for (ScramHash hash : sasl::kScramHashes) {
    if (key == sasl::name_of(hash)) return hash;
  }
  // The key is not quoted: without brackets, a part of the password may have become one.
  return input_error(
      "Invalid config: a user's credential is SCRAM-SHA-256=[password=SECRET] or "
      "SCRAM-SHA-512=[password=SECRET]");
}

struct NewPassword {
  int32_t iterations = sasl::kMinIterations;
  std::string password;
};

Result<NewPassword> parse_credential(const std::string& key, std::string_view text) {
  constexpr std::string_view kIterations = "iterations=";
  constexpr std::string_view kPassword = "password=";
  const Problem invalid = input_error(
      absl::StrCat("Invalid credential: the form is ", key, "=[iterations=8192,password=SECRET]"));
  if (text.starts_with('[') && text.ends_with(']')) text = text.substr(1, text.size() - 2);
  NewPassword out;
  if (text.starts_with(kIterations)) {
    const size_t end = text.find(',');
    if (end == text.npos) return invalid;
    const std::string number(text.substr(kIterations.size(), end - kIterations.size()));
    if (number != "-1" && !absl::SimpleAtoi(number, &out.iterations)) return invalid;
    text.remove_prefix(end + 1);
  }
  if (!text.starts_with(kPassword) || text.size() == kPassword.size()) return invalid;
  if (out.iterations < sasl::kMinIterations || out.iterations > sasl::kMaxIterations) {
    return input_error(absl::StrCat("The iterations of ", key, " must be ", sasl::kMinIterations,
                                    " to ", sasl::kMaxIterations));
  }
  out.password = text.substr(kPassword.size());
  return out;
}

}  // namespace

Result<void> describe_credentials(WireCluster& cluster, const std::string& user, Streams streams) {
  kafka::DescribeUserScramCredentialsRequest request;
  request.users.emplace();
  if (!user.empty()) request.users->emplace_back().name = user;
  TRY_ASSIGN(const auto answer,
             as_result(cluster.pool().ask<kafka::DescribeUserScramCredentialsResponse>(request)));
  TRY(check_code(error_of(answer.body), answer.body.error_message));
  for (const auto& result : answer.body.results) {
    if (error_of(result) == ErrorCode::kResourceNotFound) continue;
    TRY(check_code(error_of(result), result.error_message));
    std::vector<std::string> credentials;
    for (const auto& info : result.credential_infos) {
      const auto hash = sasl::hash_of_number(info.mechanism);
      credentials.push_back(absl::StrCat(hash.has_value() ? sasl::name_of(*hash) : "UNKNOWN",
                                         "=iterations=", info.iterations));
    }
    streams.out << "SCRAM credential configs for user-principal '" << escape_text(result.user)
                << "' are " << absl::StrJoin(credentials, ", ") << '\n';
  }
  return {};
}

Result<void> alter_credentials(WireCluster& cluster, const std::string& user,
                               const std::map<std::string, std::string>& additions,
                               const std::vector<std::string>& removals) {
  kafka::AlterUserScramCredentialsRequest request;
  std::deque<std::string> borrowed;
  for (const auto& [key, value] : additions) {
    TRY_ASSIGN(const ScramHash hash, credential_hash(key));
    TRY_ASSIGN(const NewPassword wanted, parse_credential(key, value));
    auto& upsertion = request.upsertions.emplace_back();
    upsertion.name = user;
    upsertion.mechanism = static_cast<int8_t>(hash);
    upsertion.iterations = wanted.iterations;
    upsertion.salt = borrowed.emplace_back(sasl::random_text());
    upsertion.salted_password = borrowed.emplace_back(
        sasl::salt_password(hash, wanted.password, upsertion.salt, wanted.iterations));
  }
  for (const std::string& key : removals) {
    TRY_ASSIGN(const ScramHash hash, credential_hash(key));
    auto& deletion = request.deletions.emplace_back();
    deletion.name = user;
    deletion.mechanism = static_cast<int8_t>(hash);
  }
  TRY_ASSIGN(const auto answer,
             as_result(cluster.pool().ask<kafka::AlterUserScramCredentialsResponse>(request)));
  for (const auto& result : answer.body.results) {
    TRY(check_code(error_of(result), result.error_message));
  }
  return {};
}

std::string without_passwords(const std::vector<std::string>& words) {
  return absl::StrJoin(words, " ", [](std::string* out, const std::string& word) {
    const bool hidden =
        word.find('=') != word.npos && (is_secret(word) || word.find("SCRAM-") != word.npos);
    out->append(hidden ? "[hidden]" : word);
  });
}

}  // namespace barnabas::cli::kafka_tools
