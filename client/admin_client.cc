#include "client/admin_client.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <set>
#include <utility>

#include "common/net/socket_address.h"
#include "common/transport.h"
#include "kafka/errors.h"

namespace barnabas::client {
namespace {

constexpr Milliseconds kRoundPause{20};  // after a round in which nobody was active
constexpr Milliseconds kAttempt{1500};   // for one controller, while there are others to ask
constexpr Milliseconds kQuickLook{700};  // for call_any

std::string text_of(const Controller::Reply& reply) {
  switch (reply.outcome) {
    case Controller::Outcome::kRefused:
      return absl::StrCat("connection refused", reply.detail.empty() ? "" : ": ", reply.detail);
    case Controller::Outcome::kSilent:
      return "no response";
    default:
      return reply.detail;
  }
}

Problem active_is_revoked(const std::string& endpoint, const std::string& tried) {
  return {ExitCode::kUnauthorised, tried,
          absl::StrCat("the certificate of ", endpoint, " or its CA is revoked (ssl.crl.location)"),
          "this client's revocation list names the active controller",
          "give that controller a new certificate, or stop it so that another one takes over"};
}

}  // namespace

// The next active controller recognizes a request by its client and sequence (S3). For a change of
// the quorum, a timeout is final.
bool is_outcome_unknown(const proto::AdminRequest& request, const proto::AdminAnswer& answer) {
  return error_of(answer) == ErrorCode::kRequestTimedOut && !request.has_add_voter() &&
         !request.has_remove_voter() && !request.has_transfer_leadership();
}

AdminClient::AdminClient(std::vector<std::string> endpoints, Dial dial, Patience patience,
                         std::string client, Milliseconds timeout)
    : endpoints_(std::move(endpoints)),
      dial_(std::move(dial)),
      patience_(std::move(patience)),
      client_(std::move(client)),
      timeout_(timeout) {}

Relay* AdminClient::relay() {
  if (choose_relay_ && !std::exchange(has_chosen_, true)) relay_ = choose_relay_(*this);
  return relay_.get();
}

Controller& AdminClient::at(const std::string& endpoint) {
  std::unique_ptr<Controller>& controller = dialled_[endpoint];
  if (controller == nullptr) controller = dial_(endpoint);
  return *controller;
}

Problem AdminClient::unreachable(const std::string& tried) const {
  for (const std::string& endpoint : endpoints_) {
    TRY(diagnose_ ? diagnose_(endpoint, tried) : Result<void>());
  }
  return {
      ExitCode::kUnreachable, tried,
      absl::StrCat("no controller accepts a connection at ", absl::StrJoin(endpoints_, ", ")),
      "the cluster is not running, its controllers listen elsewhere (usually on port 9640), or "
      "this is a broker's port",
      has_guessed_endpoints()
          ? "--bootstrap BROKER:PORT (or BARNABAS_BROKERS), or --controllers HOST:PORT,..."
          : "--controllers HOST:PORT,... (or BARNABAS_CONTROLLERS); barnabas doctor BROKER:PORT"};
}

Problem AdminClient::timed_out(const std::string& tried, const std::string& last, bool reached,
                               Milliseconds limit) const {
  Problem problem{ExitCode::kTimedOut, tried,
                  absl::StrCat("no response within ", limit.count(), " ms; last: ", last),
                  "no controller is active: a majority of them must run and reach each other",
                  "barnabas quorum status"};
  if (reached) {
    problem.cause =
        "a controller received the request and did not respond: it may have taken effect";
    problem.next =
        "check the result with barnabas status before retrying; --timeout gives more time";
  }
  return problem;
}

Result<proto::AdminAnswer> AdminClient::call(proto::AdminRequest request, const std::string& tried,
                                             Milliseconds limit,
                                             const std::function<bool()>& is_enough) {
  if (limit == Milliseconds::zero()) limit = timeout_;
  Relay* const brokers = relay();
  request.set_client(client_);
  request.set_sequence(++sequence_);
  if (brokers != nullptr) return brokers->call(request, tried, limit);
  const Milliseconds start = patience_.now();
  const Milliseconds deadline = start + limit;
  std::set<std::string> refused;
  std::string last = "nothing";
  bool reached = false;  // the request may have got somewhere
  size_t next = 0;
  std::string hint = active_;
  std::string postponed;  // a hint for after the first round
  const auto all_refuse = [&] {
    return !reached && std::all_of(endpoints_.begin(), endpoints_.end(), [&](const auto& endpoint) {
      return refused.count(endpoint) != 0;
    });
  };
  for (;;) {
    const Milliseconds left = deadline - patience_.now();
    if (left <= Milliseconds::zero() || (is_enough && is_enough())) {
      return all_refuse() ? unreachable(tried) : timed_out(tried, last, reached, limit);
    }
    const bool hinted = !hint.empty();
    const std::string endpoint = hinted ? hint : endpoints_[next++ % endpoints_.size()];
    hint.clear();
    const Milliseconds patience = endpoints_.size() > 1 ? std::min(left, kAttempt) : left;
    const Controller::Reply reply = at(endpoint).call(request, patience);
    if (reply.outcome == Controller::Outcome::kAnswered) {
      refused.clear();
      const ErrorCode code = error_of(reply.answer);
      const bool unknown = is_outcome_unknown(request, reply.answer);
      reached |= unknown;
      if (code != ErrorCode::kNotController && !unknown) {
        active_ = endpoint;
        if (std::find(endpoints_.begin(), endpoints_.end(), endpoint) == endpoints_.end()) {
          endpoints_.push_back(endpoint);
        }
        if (code == ErrorCode::kNone) return reply.answer;
        return problem_of(code, reply.answer.error().message(), tried, "");
      }
      last = absl::StrCat(endpoint, ": ", code_text(code), ": ", reply.answer.error().message());
      // One hint after another could send us round in circles between two that are both behind.
      const std::string& named = reply.answer.leader().endpoint();
      if (!hinted && !named.empty() && named != endpoint) {
        postponed.clear();
        (next < endpoints_.size() && is_foreign_name(named) ? postponed : hint) = named;
      }
    } else {
      last = absl::StrCat(endpoint, ": ", text_of(reply));
      dialled_.erase(endpoint);  // a new attempt starts anew, without what the old one waits for
      if (reply.is_revoked && endpoint == active_) {
        active_.clear();  // it may have handed over since
      } else if (reply.is_revoked && hinted && !reached) {
        return active_is_revoked(endpoint, tried);
      }
      if (reply.outcome == Controller::Outcome::kRefused) {
        refused.insert(endpoint);
      } else {
        reached = true;
        refused.clear();
      }
    }
    if (next >= endpoints_.size() && hint.empty()) hint = std::exchange(postponed, "");
    if (all_refuse() && patience_.now() - start >= std::min(limit, kRefusedPatience)) {
      return unreachable(tried);
    }
    if (hint.empty() && next % endpoints_.size() == 0) {
      patience_.wait(
          std::min(kRoundPause, std::max(deadline - patience_.now(), Milliseconds::zero())));
    }
  }
}

bool AdminClient::is_foreign_name(const std::string& endpoint) const {
  const auto parsed = parse_endpoint(endpoint);
  return parsed.ok() && !numeric_address(*parsed).has_value() &&
         std::ranges::count(endpoints_, endpoint) == 0;
}

Result<proto::AdminAnswer> AdminClient::describe_quorum_at(const proto::VoterView& voter,
                                                           const std::string& tried) {
  proto::AdminRequest request;
  request.mutable_describe_quorum();
  if (relay() != nullptr || !is_foreign_name(voter.endpoint())) {
    return call_any(request, tried, voter.endpoint());
  }
  std::vector<std::string> order = endpoints_;
  order.push_back(voter.endpoint());
  std::ranges::stable_partition(order, [&](const std::string& endpoint) {
    const auto known = voter_at_.find(endpoint);
    return known == voter_at_.end() || known->second == voter.id();
  });
  for (const std::string& endpoint : order) {
    auto response = call_any(request, tried, endpoint);
    const int32_t responder =
        response.has_value() ? response.value().describe_quorum().answered_by() : -1;
    voter_at_[endpoint] = responder;
    if (responder == voter.id()) return response;
  }
  return Problem{ExitCode::kUnreachable, tried,
                 absl::StrCat("controller ", voter.id(), " does not respond at ", voter.endpoint()),
                 "it is down, or its name resolves only inside the cluster's network",
                 "--controllers HOST:PORT,... with an address for each controller"};
}

Result<proto::DescribeClusterAnswer> AdminClient::describe_cluster(const std::string& tried) {
  proto::AdminRequest request;
  request.mutable_describe_cluster();
  TRY_ASSIGN(auto answer, call(std::move(request), tried));
  return std::move(*answer.mutable_describe_cluster());
}

Result<proto::DescribeTopicsAnswer> AdminClient::describe_topics(
    const std::vector<std::string>& names, bool partitions, const std::string& tried) {
  proto::AdminRequest request;
  request.mutable_describe_topics()->set_partitions(partitions);
  for (const std::string& name : names) request.mutable_describe_topics()->add_names(name);
  TRY_ASSIGN(auto answer, call(std::move(request), tried));
  return std::move(*answer.mutable_describe_topics());
}

Result<proto::AdminAnswer> AdminClient::call_any(proto::AdminRequest request,
                                                 const std::string& tried,
                                                 const std::string& endpoint) {
  const Relay* const brokers = relay();
  if (brokers != nullptr && endpoint.empty()) return call(std::move(request), tried);
  const std::vector<std::string> asked =
      endpoint.empty() ? endpoints_ : std::vector<std::string>{endpoint};
  std::string last;
  bool all_refuse = true;
  Result<void> access;
  for (const std::string& one : asked) {
    const Controller::Reply reply = at(one).call(request, std::min(timeout_, kQuickLook));
    if (reply.outcome == Controller::Outcome::kAnswered) {
      const auto& error = reply.answer.error();
      // From this machine, a voter's address may lead to another cluster.
      if (brokers != nullptr &&
          reply.answer.describe_quorum().cluster_id() != brokers->cluster_id()) {
        continue;
      }
      if (error_of(error) == ErrorCode::kNone) return reply.answer;
      if (exit_of(error_of(error)) == ExitCode::kUnauthorised) {
        access = problem_of(error_of(error), error.message(), tried, "");
      }
      last = absl::StrCat(one, ": ", code_text(error_of(error)), ": ", error.message());
    } else {
      last = absl::StrCat(one, ": ", text_of(reply));
    }
    if (reply.outcome != Controller::Outcome::kRefused) all_refuse = false;
  }
  if (!access) return std::move(access).error();
  return all_refuse ? unreachable(tried) : timed_out(tried, last, false, timeout_);
}

}  // namespace barnabas::client
