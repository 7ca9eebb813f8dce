#include "tests/simulation/clients/topic_admin.h"

#include <absl/strings/str_cat.h>

#include <utility>

namespace barnabas::simulation {
namespace {

using kafka::ErrorCode;

constexpr Duration kAdminBackoff = std::chrono::milliseconds(50);
constexpr Duration kAdminLimit = std::chrono::milliseconds(2500);
constexpr int32_t kAdminTimeoutMs = 2000;

using Answer = TopicAnswers::Answer;

Answer answer_of(int16_t error) {
  switch (static_cast<ErrorCode>(error)) {
    case ErrorCode::kNone:
      return Answer::kDone;
    case ErrorCode::kTopicAlreadyExists:
      return Answer::kThereAlready;
    case ErrorCode::kUnknownTopicOrPartition:
    case ErrorCode::kUnknownTopicId:
      return Answer::kNotThere;
    // Too few brokers are there now; there will be more.
    case ErrorCode::kInvalidReplicationFactor:
    case ErrorCode::kBrokerNotAvailable:
      return Answer::kNothingDone;
    case ErrorCode::kRequestTimedOut:
    case ErrorCode::kNotController:
    case ErrorCode::kNetworkException:
    case ErrorCode::kThrottlingQuotaExceeded:
    case ErrorCode::kUnknownServerError:
      return Answer::kUnknown;
    default:
      return Answer::kRefused;
  }
}

}  // namespace

void TopicAdmin::create(TopicWanted topic, bool unknown, Created created) {
  kafka::CreateTopicsRequest request;
  request.timeout_ms = kAdminTimeoutMs;
  auto& wanted = request.topics.emplace_back();
  wanted.name = topic.name;
  wanted.num_partitions = topic.partitions;
  wanted.replication_factor = topic.replication_factor;
  for (const auto& [key, value] : topic.configs) {
    auto& config = wanted.configs.emplace_back();
    config.name = key;
    config.value = value;
  }
  client_.ask<kafka::CreateTopicsResponse>(
      kNoBroker, request, kAdminLimit,
      [this, topic, unknown, created = std::move(created), alive = std::weak_ptr<char>(alive_)](
          absl::StatusOr<const kafka::CreateTopicsResponse*> response) mutable {
        if (alive.expired()) return;
        Answer what = Answer::kUnknown;
        if (!response.ok()) {
          trouble_ = response.status().ToString();
        } else if ((*response)->topics.size() == 1) {
          const auto& answer = (*response)->topics[0];
          what = answer_of(answer.error_code);
          trouble_ = absl::StrCat("error ", answer.error_code, " ",
                                  std::string(answer.error_message.value_or("")));
          if (what == Answer::kDone) return created(answer.topic_id, unknown);
        }
        if (!answers_.to_creation(topic.name, what, unknown, trouble_)) return;
        if (what == Answer::kThereAlready) return created(Uuid(), true);
        client_.loop().after(kAdminBackoff,
                             [this, topic, created = std::move(created), alive,
                              maybe = unknown || what == Answer::kUnknown]() mutable {
                               if (!alive.expired())
                                 create(std::move(topic), maybe, std::move(created));
                             });
      });
}

void TopicAdmin::erase(std::string name, Uuid id, bool unknown, Deleted deleted) {
  kafka::DeleteTopicsRequest request;
  request.timeout_ms = kAdminTimeoutMs;
  auto& topic = request.topics.emplace_back();
  if (id.is_none()) {
    topic.name = name;
  } else {
    topic.topic_id = id;
  }
  client_.ask<kafka::DeleteTopicsResponse>(
      kNoBroker, request, kAdminLimit,
      [this, name, id, unknown, deleted = std::move(deleted), alive = std::weak_ptr<char>(alive_)](
          absl::StatusOr<const kafka::DeleteTopicsResponse*> response) mutable {
        if (alive.expired()) return;
        Answer what = Answer::kUnknown;
        if (!response.ok()) {
          trouble_ = response.status().ToString();
        } else if ((*response)->responses.size() == 1) {
          const auto& answer = (*response)->responses[0];
          what = answer_of(answer.error_code);
          trouble_ = absl::StrCat("error ", answer.error_code);
        }
        if (!answers_.to_deletion(name, what, unknown, trouble_)) return;
        if (what == Answer::kDone || what == Answer::kNotThere) return deleted();
        client_.loop().after(kAdminBackoff,
                             [this, name, id, deleted = std::move(deleted), alive,
                              maybe = unknown || what == Answer::kUnknown]() mutable {
                               if (!alive.expired())
                                 erase(std::move(name), id, maybe, std::move(deleted));
                             });
      });
}

}  // namespace barnabas::simulation
