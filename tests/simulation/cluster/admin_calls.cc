#include "tests/simulation/cluster/admin_calls.h"

#include <absl/strings/escaping.h>
#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <utility>

#include "kafka/errors.h"
#include "kafka/extensions/admin_relay.h"
#include "kafka/messages/describe_cluster.h"
#include "kafka/wire/message_writer.h"

namespace barnabas::simulation {
namespace {

using kafka::ErrorCode;

constexpr Duration kPatience = std::chrono::milliseconds(1500);
constexpr Duration kBackoff = std::chrono::milliseconds(80);
constexpr uint32_t kLostPercent = 10;

// Nothing is settled by these.
bool asks_for_another_try(int32_t error) {
  switch (static_cast<ErrorCode>(error)) {
    case ErrorCode::kNotController:
    case ErrorCode::kRequestTimedOut:
    case ErrorCode::kThrottlingQuotaExceeded:
      return true;
    default:
      return false;
  }
}

}  // namespace

// A connection of its own, for one request and its answer.
struct AdminCalls::Attempt final : public LinkSink {
  Attempt(AdminCalls& calls, uint64_t attempt, const Endpoint& to, bool loses_answer)
      : owner(calls),
        number(attempt),
        lost(loses_answer),
        request(calls.request_.SerializeAsString()),
        link(calls.transport_.dial(to, Channel::kController, calls.loop_, *this)) {}

  void opened() override {
    if (!owner.matters(number)) return link->close();
    link->send({Buffer::own(std::move(request))});
  }
  void frame(Buffer bytes) override {
    link->close();
    proto::AdminAnswer answer;
    CHECK(answer.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())));
    if (!lost) owner.heard(number, answer);
  }
  void closed(Close why) override { owner.closed(number, why); }

  AdminCalls& owner;
  const uint64_t number;
  const bool lost;
  std::string request;
  const LinkPtr link;
};

AdminCalls::AdminCalls(Cluster& cluster, std::unique_ptr<Random> random, Findings& findings)
    : cluster_(cluster),
      random_(std::move(random)),
      once_(findings),
      client_(Uuid::make(*random_).bytes()),
      node_(absl::StrCat("operator ", absl::BytesToHexString(client_))),
      loop_(cluster.simulation().start_node(node_)),
      transport_(cluster.network(), node_) {}

AdminCalls::~AdminCalls() { cluster_.simulation().kill(node_); }

void AdminCalls::call(proto::AdminRequest request, Answered answered) {
  request_ = std::move(request);
  request_.set_client(client_);
  request_.set_sequence(++sequence_);
  attempts_ = 0;
  relayed_ = may_relay() && random_->chance(50);
  answered_ = std::move(answered);
  attempt();
}

void AdminCalls::call_again(Answered answered) {
  answered_ = std::move(answered);
  attempt();
}

bool AdminCalls::may_relay() const {
  if (!cluster_.options().relay) return false;
  // On a secured cluster, Kafka clients have rights on topics only.
  if (cluster_.options().secure) {
    return request_.has_create_topics() || request_.has_delete_topics() ||
           request_.has_create_partitions() || request_.has_alter_configs();
  }
  // A change of the quorum may be needed before any broker serves.
  return !request_.has_transfer_leadership() && !request_.has_add_voter() &&
         !request_.has_remove_voter();
}

void AdminCalls::attempt_through_broker(uint64_t attempt) {
  using Request = kafka::DescribeClusterRequest;
  const std::string bytes = request_.SerializeAsString();
  Request request;
  request.unknown_tags.add({kafka::kAdminRelayTag, bytes});
  kafka::MessageWriter out;
  CHECK(request.write(out, Request::kMaxVersion).ok());
  const std::vector<Endpoint> brokers = cluster_.bootstrap();
  std::unique_ptr<KafkaLink>& link = relays_[attempt];
  link = std::make_unique<KafkaLink>(transport_, loop_, brokers[random_->below(brokers.size())]);
  const bool lost = random_->chance(kLostPercent);
  link->call(Request::kApiKey, Request::kMaxVersion, out.finish(), kPatience,
             [this, attempt, lost](const absl::StatusOr<Buffer>& body) {
               relays_.erase(attempt);
               again_later(attempt, kBackoff);
               if (!body.ok()) trouble_ = std::string(body.status().message());
               if (!body.ok() || lost) return;
               ByteReader in(body->view());
               kafka::DescribeClusterResponse response;
               CHECK(response.read(in, Request::kMaxVersion).ok());
               const auto relayed = kafka::relayed_bytes(response.unknown_tags);
               proto::AdminAnswer answer;
               CHECK(relayed.has_value() && answer.ParseFromString(std::string(*relayed)));
               ++relayed_answers_;
               heard(attempt, answer);
             });
}

void AdminCalls::attempt() {
  const uint64_t attempt = ++last_attempt_;
  ++attempts_;
  if (relayed_) return attempt_through_broker(attempt);
  // Whoever is believed to be active; sometimes just anybody.
  std::string to = cluster_.active_controller_name();
  if (to.empty() || random_->chance(20)) {
    const std::vector<std::string> all = cluster_.controller_names();
    to = all[random_->below(all.size())];
  }
  const bool lost = random_->chance(kLostPercent);
  under_way_.emplace(attempt,
                     std::make_unique<Attempt>(*this, attempt, cluster_.admin_endpoint(to), lost));
  again_later(attempt, kPatience);
}

void AdminCalls::closed(uint64_t attempt, Close why) {
  under_way_.erase(attempt);
  if (why != Close::kLocal) trouble_ = absl::StrCat("no answer: ", to_string(why));
  again_later(attempt, kBackoff);
}

void AdminCalls::again_later(uint64_t attempt, Duration delay) {
  cluster_.simulation().after(delay, [this, attempt, alive = std::weak_ptr<char>(alive_)] {
    if (alive.expired() || attempt != last_attempt_ || answered_ == nullptr) return;
    this->attempt();
  });
}

// Also of earlier attempts: an answer that comes late is as true as any.
void AdminCalls::heard(uint64_t attempt, const proto::AdminAnswer& answer) {
  if (!matters(attempt)) return;
  const bool goes_on = answer.quorum_change().state() == proto::QuorumChangeAnswer::GOING_ON;
  if (asks_for_another_try(answer.error().code()) || goes_on) {
    trouble_ = goes_on ? answer.quorum_change().step() : answer.error().message();
    return;  // closed() asks again
  }
  const bool records = answer.error().code() == 0 && !request_.has_transfer_leadership() &&
                       !request_.has_add_voter() && !request_.has_remove_voter();
  if (records && answer.create_topics().topics_size() == 1 &&
      answer.create_topics().topics(0).error().code() == 0) {
    once_.done(sequence_, answer.create_topics().ShortDebugString());
  }
  Answered answered = std::exchange(answered_, nullptr);
  answered(answer, attempts_ > 1);
}

std::string AdminCalls::describe() const {
  return absl::StrCat("request ", sequence_, " (", request_.ShortDebugString(), "), asked ",
                      attempts_, " times, last heard: ", trouble_);
}

}  // namespace barnabas::simulation
