// DescribeUserScramCredentials (50): mechanisms and iteration counts, from this broker's image.

#include "kafka/messages/describe_user_scram_credentials.h"

#include <map>

#include "broker/api/table.h"
#include "kafka/errors.h"

namespace barnabas::api {
namespace {

using DescribedUsers = kafka::DescribeUserScramCredentialsResponse;

void add_described_user(std::string_view name, const ScramUser& user, DescribedUsers& response) {
  auto& result = response.results.emplace_back();
  result.user = name;
  result.error_message.reset();
  for (const auto& [hash, credential] : user) {
    auto& info = result.credential_infos.emplace_back();
    info.mechanism = static_cast<int8_t>(hash);
    info.iterations = credential.iterations;
  }
}

void add_refused_user(std::string_view name, kafka::ErrorCode error, const char* message,
                      DescribedUsers& response) {
  auto& result = response.results.emplace_back();
  result.user = name;
  result.error_code = static_cast<int16_t>(error);
  result.error_message = message;
}

}  // namespace

void handle_describe_user_scram_credentials(Services& services, Request request,
                                            Responder responder) {
  kafka::DescribeUserScramCredentialsRequest message;
  if (!decode(request, message, responder)) return;
  std::map<std::string_view, int> mentions;
  if (message.users.has_value()) {
    for (const auto& user : *message.users) ++mentions[user.name];
  }
  DescribedUsers response;
  response.error_message.reset();
  // The response borrows the image's names.
  services.session.with_image([&](const metadata::Image& image) {
    if (mentions.empty()) {
      for (const auto& [name, user] : image.users()) add_described_user(name, user, response);
    }
    for (const auto& [name, count] : mentions) {
      const auto found = image.users().find(name);
      if (count > 1) {
        add_refused_user(name, kafka::ErrorCode::kDuplicateResource,
                         "The request names this user more than once.", response);
      } else if (found == image.users().end()) {
        add_refused_user(name, kafka::ErrorCode::kResourceNotFound,
                         "The user has no SCRAM credential.", response);
      } else {
        add_described_user(name, found->second, response);
      }
    }
    responder.send(response);
  });
}

}  // namespace barnabas::api
