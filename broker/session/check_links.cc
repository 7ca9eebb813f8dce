#include "broker/session/check_links.h"

#include <glog/logging.h>

#include <optional>
#include <string>
#include <utility>

#include "broker/peer/kafka_client.h"
#include "broker/session/controller_link.h"
#include "kafka/extensions/leader_check.h"
#include "kafka/messages/durable_report.h"

namespace barnabas::broker {

class CheckLinks::Line {
 public:
  Line(CheckLinks& links, Target target) : links_(links), target_(std::move(target)) {}
  virtual ~Line() = default;

  bool is_lost() const {
    return has_failed_ || (asked_at_.has_value() && links_.loop_.now() - *asked_at_ > kPatience);
  }
  void ask(const proto::LeaderCheck& check) {
    if (asked_at_.has_value()) return;
    asked_at_ = links_.loop_.now();
    if (is_open_) return send(check);
    first_ = check;
  }

 protected:
  void opened() {
    is_open_ = true;
    send(std::exchange(first_, {}));
  }
  void answered(proto::LeaderCheckAnswer answer) {
    asked_at_.reset();
    links_.tasks_.post([&links = links_, target = target_, answer = std::move(answer)] {
      links.answered_(target, answer);
    });
  }
  void failed() { has_failed_ = true; }

 private:
  virtual void send(const proto::LeaderCheck& check) = 0;

  CheckLinks& links_;
  const Target target_;
  proto::LeaderCheck first_;  // waits for the link to open
  std::optional<Instant> asked_at_;
  bool is_open_ = false;
  bool has_failed_ = false;
};

class CheckLinks::ControllerLine final : public Line, private ControllerLink::Owner {
 public:
  ControllerLine(CheckLinks& links, const Target& target)
      : Line(links, target), link_(target.at, links.controllers_, links.loop_, *this) {}

 private:
  void send(const proto::LeaderCheck& check) override {
    proto::BrokerMessage message;
    *message.mutable_leader_check() = check;
    link_.send(message);
  }
  void link_opened(ControllerLink&) override { opened(); }
  void link_message(ControllerLink&, const proto::ControllerMessage& message) override {
    if (!message.has_leader_check()) return failed();
    answered(message.leader_check());
  }
  void link_closed(ControllerLink&, Close) override { failed(); }

  ControllerLink link_;
};

class CheckLinks::BrokerLine final : public Line, private peer::KafkaClient::Events {
 public:
  BrokerLine(CheckLinks& links, const Target& target)
      : Line(links, target),
        client_(*CHECK_NOTNULL(links.brokers_), links.loop_, Channel::kReport, *this) {
    client_.connect(target.at);
  }

 private:
  void send(const proto::LeaderCheck& check) override {
    const std::string bytes = check.SerializeAsString();
    kafka::DurableReportRequest request;
    request.broker_id = check.broker();
    request.broker_epoch = check.epoch();
    request.unknown_tags.add({kafka::kLeaderCheckTag, bytes});
    client_.call<kafka::DurableReportResponse>(
        request, {.expected_bytes = bytes.size() + 64},
        [this](const absl::Status& status, const kafka::DurableReportResponse& response) {
          const auto field = kafka::leader_check_bytes(response.unknown_tags);
          proto::LeaderCheckAnswer answer;
          if (!status.ok() || !field.has_value() ||
              !answer.ParseFromArray(field->data(), static_cast<int>(field->size()))) {
            return failed();
          }
          answered(std::move(answer));
        });
  }
  void connected() override { opened(); }
  void ended(Close) override { failed(); }

  peer::KafkaClient client_;
};

CheckLinks::CheckLinks(Transport& controllers, const peer::Dialer* brokers, Executor& loop,
                       Answered answered)
    : controllers_(controllers), brokers_(brokers), loop_(loop), answered_(std::move(answered)) {}

CheckLinks::~CheckLinks() = default;

void CheckLinks::ask_all(const std::set<Target>& targets, const proto::LeaderCheck& check) {
  std::erase_if(lines_, [&](const auto& entry) { return !targets.contains(entry.first); });
  for (const Target& target : targets) ask(target, check);
}

void CheckLinks::ask(const Target& target, const proto::LeaderCheck& check) {
  std::unique_ptr<Line>& line = lines_[target];
  if (line != nullptr && !line->is_lost()) return line->ask(check);
  if (target.is_broker) {
    line = std::make_unique<BrokerLine>(*this, target);
  } else {
    line = std::make_unique<ControllerLine>(*this, target);
  }
  line->ask(check);
}

void CheckLinks::close_all() { lines_.clear(); }

}  // namespace barnabas::broker
