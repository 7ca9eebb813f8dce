// AddRaftVoter (80) and RemoveRaftVoter (81). A new voter announces its address to the controller
// itself, so the request's listeners are not used. The response always follows the commit.

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "broker/api/forwarding.h"
#include "broker/api/table.h"
#include "kafka/messages/add_raft_voter.h"
#include "kafka/messages/remove_raft_voter.h"

namespace barnabas::api {
namespace {

// Checks the voter set, and then repeats the change until the controller has finished it.
template <class Response>
class VoterChange : public std::enable_shared_from_this<VoterChange<Response>> {
 public:
  VoterChange(Services& services, Request request, Responder responder, int32_t timeout_ms)
      : services_(services),
        request_(std::move(request)),
        responder_(std::move(responder)),
        deadline_(services.clock.now() + std::min<Duration>(std::chrono::milliseconds(timeout_ms),
                                                            services.options.request_timeout_max)) {
  }

  template <class Message>
  void start(const Message& message, proto::AdminRequest change) {
    if (message.cluster_id.has_value() && *message.cluster_id != services_.options.cluster_id) {
      return finish(kafka::ErrorCode::kInconsistentClusterId,
                    absl::StrCat("This is cluster ", services_.options.cluster_id, "."));
    }
    if (message.voter_id < 0 || message.voter_directory_id.is_none()) {
      return finish(kafka::ErrorCode::kInvalidRequest, "A voter needs an id and a directory id.");
    }
    change_ = std::move(change);
    proto::AdminRequest describe;
    describe.mutable_describe_quorum();
    send(std::move(describe),
         [this, id = message.voter_id,
          directory = message.voter_directory_id.bytes()](const Forwarded& described) {
           if (described.error != kafka::ErrorCode::kNone) {
             return finish(described.error, described.message);
           }
           const auto& voters = described.answer.describe_quorum().voters();
           const bool votes = std::any_of(voters.begin(), voters.end(), [&](const auto& voter) {
             return voter.id() == id && voter.directory() == directory;
           });
           if (votes != change_.has_add_voter()) return attempt();
           finish(already_done(), absl::StrCat("Controller ", id, " with this directory id is ",
                                               votes ? "already a voter." : "not a voter."));
         });
  }

 private:
  kafka::ErrorCode already_done() const {
    return change_.has_add_voter() ? kafka::ErrorCode::kDuplicateVoter
                                   : kafka::ErrorCode::kVoterNotFound;
  }

  template <class Then>
  void send(proto::AdminRequest admin, Then then) {
    const auto left =
        std::chrono::duration_cast<std::chrono::milliseconds>(deadline_ - services_.clock.now());
    forward(services_, request_, std::move(admin), static_cast<int32_t>(left.count()),
            [self = this->shared_from_this(), then = std::move(then)](const Forwarded& forwarded) {
              then(forwarded);
            });
  }

  void attempt() {
    send(change_, [this](const Forwarded& forwarded) {
      // start() saw that the change was still needed, so an earlier attempt has committed it.
      if (forwarded.error == already_done()) return finish(kafka::ErrorCode::kNone, "");
      if (forwarded.error != kafka::ErrorCode::kNone ||
          forwarded.answer.quorum_change().state() == proto::QuorumChangeAnswer::DONE) {
        return finish(forwarded.error, forwarded.message);
      }
      if (services_.clock.now() < deadline_) return attempt();
      finish(kafka::ErrorCode::kRequestTimedOut, "The change is still in progress.");
    });
  }

  void finish(kafka::ErrorCode error, const std::string& message) {
    responder_.send_error<Response>(error, message);
  }

  Services& services_;
  const Request request_;
  Responder responder_;
  const Instant deadline_;
  proto::AdminRequest change_;
};

}  // namespace

void handle_add_raft_voter(Services& services, Request request, Responder responder) {
  kafka::AddRaftVoterRequest message;
  if (!decode(request, message, responder)) return;
  proto::AdminRequest change;
  change.mutable_add_voter()->set_id(message.voter_id);
  change.mutable_add_voter()->set_directory(message.voter_directory_id.bytes());
  std::make_shared<VoterChange<kafka::AddRaftVoterResponse>>(
      services, std::move(request), std::move(responder), message.timeout_ms)
      ->start(message, std::move(change));
}

void handle_remove_raft_voter(Services& services, Request request, Responder responder) {
  kafka::RemoveRaftVoterRequest message;
  if (!decode(request, message, responder)) return;
  proto::AdminRequest change;
  change.mutable_remove_voter()->set_id(message.voter_id);
  change.mutable_remove_voter()->set_directory(message.voter_directory_id.bytes());
  std::make_shared<VoterChange<kafka::RemoveRaftVoterResponse>>(
      services, std::move(request), std::move(responder), kForwardTimeoutMs)
      ->start(message, std::move(change));
}

}  // namespace barnabas::api
