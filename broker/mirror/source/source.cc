#include "broker/mirror/source/source.h"

#include <glog/logging.h>

#include <algorithm>

#include "common/escape.h"
#include "kafka/messages/metadata.h"

namespace barnabas::mirror {
namespace {

constexpr size_t kMaxSourceNameBytes = 249;  // of a topic, a host or the cluster's id

SourceView view_of(const kafka::MetadataResponse& response) {
  SourceView view;
  const std::string_view id = response.cluster_id.value_or("");
  view.cluster_id = id.empty() ? Connection::kNoClusterId : id.substr(0, kMaxSourceNameBytes);
  for (const auto& broker : response.brokers) {
    if (view.brokers.size() == Source::kMaxBrokers) break;
    view.brokers[broker.node_id] = {std::string(broker.host.substr(0, kMaxSourceNameBytes)),
                                    static_cast<uint16_t>(broker.port)};
  }
  for (const auto& topic : response.topics) {
    const std::string_view name = topic.name.value_or("");
    if (name.empty() || name.size() > kMaxSourceNameBytes || !is_safe_text(name)) continue;
    SourceView::Topic& out = view.topics[std::string(name)];
    out = {topic.error_code, topic.topic_id, topic.is_internal, {}};
    out.partitions.resize(topic.partitions.size());
    for (const auto& partition : topic.partitions) {
      const auto index = static_cast<size_t>(partition.partition_index);
      if (index >= out.partitions.size()) continue;
      out.partitions[index] = {partition.leader_id, LeaderEpoch{partition.leader_epoch}};
    }
  }
  return view;
}

}  // namespace

Source::Source(metadata::MirrorLink link, OpenAccess open, Executor& loop, Task on_open)
    : link_(std::move(link)),
      open_(std::move(open)),
      loop_(loop),
      on_open_(std::move(on_open)),
      described_by_(link_.endpoints.front()) {
  reopen();
}

void Source::tick() {
  if (loop_.now() >= reopen_at_) reopen();
}

// A request to silent hosts fails only after a time limit for each of them.
std::string Source::problem() const {
  constexpr Duration kOverdue = std::chrono::seconds(10);
  if (!open_error_.empty()) return open_error_;
  const bool is_overdue = loop_.now() - describing_since_.value_or(loop_.now()) >= kOverdue;
  return describe_error_.empty() && is_overdue ? "the source does not respond" : describe_error_;
}

void Source::reopen() {
  if (std::exchange(is_opening_, true)) return;
  open_(link_,
        tasks_.on_loop([this](absl::StatusOr<Access> access) { opened(std::move(access)); }));
}

// After an error the earlier access stays in use.
void Source::opened(absl::StatusOr<Access> access) {
  is_opening_ = false;
  opened_at_ = loop_.now();
  reopen_at_ = opened_at_ + (access.ok() ? kReopenEvery : kReopenAfterFailure);
  open_error_ = escape_text(std::string(access.status().message()));
  if (!access.ok()) return;
  access_ = *std::move(access);
  if (login_ != nullptr && access_.login.has_value()) {
    *login_ = *access_.login;
  } else {
    login_ = access_.login.has_value() ? std::make_shared<sasl::Login>(*access_.login) : nullptr;
  }
  if (on_open_ != nullptr) std::exchange(on_open_, nullptr)();
}

void Source::note_failure(const absl::Status& status) {
  if (absl::IsUnauthenticated(status) || !describe_error_.empty()) {
    reopen_at_ = std::min(reopen_at_, opened_at_ + kReopenAfterFailure);
  }
}

std::unique_ptr<Connection> Source::connect(const Endpoint& to) {
  CHECK(is_open());
  peer::Dialer dialer(*access_.transport);
  dialer.login = login_;
  dialer.extensions = access_.extensions;
  return std::make_unique<Connection>(std::move(dialer), access_.transport, loop_, to,
                                      link_.cluster_id);
}

// In turn, because a broker that is cut off from its controller responds with old metadata.
void Source::describe(std::optional<std::vector<std::string>> topics, Described done) {
  constexpr size_t kBrokersTried = 2;
  std::vector<Endpoint> candidates;
  describing_since_ = describing_since_.value_or(loop_.now());
  ++turn_;
  for (size_t i = 0; i < std::min(brokers_.size(), kBrokersTried); ++i) {
    candidates.push_back(brokers_[(turn_ + i) % brokers_.size()]);
  }
  for (size_t i = 0; i < std::min(link_.endpoints.size(), kBrokersTried + 1); ++i) {
    const Endpoint& next = link_.endpoints[(turn_ + i) % link_.endpoints.size()];
    if (std::ranges::count(candidates, next) == 0) candidates.push_back(next);
  }
  std::ranges::reverse(candidates);
  describe_at(std::move(candidates),
              std::make_shared<std::optional<std::vector<std::string>>>(std::move(topics)),
              std::move(done));
}

void Source::describe_at(std::vector<Endpoint> candidates, const Names& topics, Described done) {
  const Endpoint at = candidates.back();
  candidates.pop_back();
  const auto make = [topics](int16_t) {
    kafka::MetadataRequest request;
    request.allow_auto_topic_creation = false;
    request.topics.reset();
    if (!topics->has_value()) return request;
    request.topics.emplace();
    for (const std::string& name : **topics) request.topics->emplace_back().name = name;
    return request;
  };
  shared(at).call<kafka::MetadataRequest>(
      {4, 12}, make,
      [this, at, topics, candidates = std::move(candidates), done = std::move(done)](
          const absl::Status& status, const kafka::MetadataResponse& response) mutable {
        if (!status.ok() && !candidates.empty()) {
          note_failure(status);
          return describe_at(std::move(candidates), topics, std::move(done));
        }
        describe_error_ = std::string(status.message());
        describing_since_.reset();
        if (!status.ok()) {
          note_failure(status);
          return done(status);
        }
        SourceView view = view_of(response);
        described_by_ = at;
        brokers_.clear();
        for (const auto& [id, endpoint] : view.brokers) brokers_.push_back(endpoint);
        done(std::move(view));
      });
}

}  // namespace barnabas::mirror
