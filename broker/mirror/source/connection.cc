#include "broker/mirror/source/connection.h"

#include <absl/strings/str_cat.h>

#include <vector>

#include "common/escape.h"
#include "common/probe.h"
#include "kafka/api_table.h"
#include "kafka/messages/metadata.h"

namespace barnabas::mirror {
namespace {

peer::Dialer negotiating(peer::Dialer dialer) {
  dialer.negotiates = true;
  dialer.conditions = nullptr;
  return dialer;
}

}  // namespace

std::string responds(int16_t error_code) {
  return absl::StrCat("the source responds ",
                      std::string(kafka::error_name(static_cast<kafka::ErrorCode>(error_code))));
}

Connection::Connection(peer::Dialer dialer, std::shared_ptr<void> keeps, Executor& loop,
                       Endpoint to, std::string cluster_id)
    : keeps_(std::move(keeps)),
      loop_(loop),
      to_(std::move(to)),
      cluster_id_(std::move(cluster_id)),
      client_(negotiating(std::move(dialer)), loop, Channel::kKafka, *this) {
  client_.connect(to_);
}

// S52: an address can come to name another cluster.
void Connection::connected() {
  if (cluster_id_.empty()) return open();
  INJECTED_BUG("mirror: copies from any cluster", return open());
  const auto version = client_.common_version(kafka::MetadataRequest::kApiKey, 4, 12);
  if (!version.has_value()) return fail(absl::StatusCode::kUnimplemented, "it is too old");
  kafka::MetadataRequest request;
  request.topics.emplace();
  client_.call<kafka::MetadataResponse>(
      request, {*version, kClientId},
      [this](const absl::Status& status, const kafka::MetadataResponse& response) {
        if (!answered(0, status)) return;
        const std::string_view found = response.cluster_id.value_or("");
        if ((found.empty() ? kNoClusterId : found) == cluster_id_) return open();
        fail(absl::StatusCode::kFailedPrecondition,
             absl::StrCat("it belongs to the cluster ", escape_text(found.substr(0, 100)),
                          ", and the source is ", cluster_id_));
      });
}

void Connection::open() {
  is_open_ = true;
  std::vector<uint64_t> waiting;
  waiting.reserve(calls_.size());
  for (const auto& [id, call] : calls_) waiting.push_back(id);
  for (const uint64_t id : waiting) send(id);
}

void Connection::ended(Close why) {
  if (!client_.refusal().empty()) {
    return fail(absl::StatusCode::kUnauthenticated, escape_text(client_.refusal()));
  }
  const char* const text = why == Close::kRefused   ? "the connection is refused"
                           : why == Close::kTimeout ? "it cannot be reached"
                           : is_open_ ? "it has closed the connection"
                                      : "it has closed the connection; check security.protocol";
  fail(absl::StatusCode::kUnavailable, text);
}

void Connection::add(Call call) {
  if (!failure_.ok()) return call.fail(absl::Status(failure_));
  if (calls_.empty()) heard_at_ = loop_.now();
  if (!timer_.pending()) watch();
  calls_.emplace(++last_call_, std::move(call));
  if (is_open_) send(last_call_);
}

void Connection::send(uint64_t id) {
  Call& call = calls_.at(id);
  if (const auto version =
          client_.common_version(call.api_key, call.versions.oldest, call.versions.newest)) {
    return call.send(id, *version);
  }
  const absl::Status unsupported = absl::UnimplementedError(absl::StrCat(
      to_string(to_), " does not serve ", std::string(kafka::find_api(call.api_key)->name),
      " in the versions ", call.versions.oldest, " to ", call.versions.newest));
  calls_.extract(id).mapped().fail(unsupported);
}

bool Connection::answered(uint64_t id, const absl::Status& status) {
  if (!status.ok()) {
    fail(absl::StatusCode::kDataLoss,
         absl::StrCat("its response is not valid: ", status.message()));
    return false;
  }
  heard_at_ = loop_.now();
  calls_.erase(id);
  return true;
}

void Connection::watch() {
  timer_.at(heard_at_ + kPatience, [this] {
    if (calls_.empty()) return;
    if (loop_.now() < heard_at_ + kPatience) return watch();
    fail(absl::StatusCode::kDeadlineExceeded, "it does not respond");
  });
}

void Connection::fail(absl::StatusCode code, const std::string& why) {
  const absl::Status failure(code, absl::StrCat(escape_text(to_string(to_)), ": ", why));
  failure_ = failure;
  client_.disconnect();
  // A result may destroy this object.
  for (auto& [id, call] : std::exchange(calls_, {})) call.fail(failure);
}

}  // namespace barnabas::mirror
