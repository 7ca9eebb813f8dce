#include "broker/transaction/service/service.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>
#include <utility>
#include <variant>

#include "broker/api/producer_ids.h"
#include "broker/api/replicas.h"
#include "broker/transaction/service/marker_sender.h"
#include "broker/transaction/service/remote_verifier.h"
#include "common/timer.h"
#include "common/topic_names.h"

namespace barnabas::transaction {
namespace {

using kafka::ErrorCode;

CoordinatorOptions coordinator_options(const metadata::TransactionSettings& settings,
                                       BrokerId self) {
  CoordinatorOptions out;
  out.self = self;
  out.topic.partitions = settings.log_partitions;
  out.topic.replication = settings.log_replication;
  out.topic.segment_bytes = settings.log_segment_bytes;
  out.topic.configs = {{"min.insync.replicas", std::to_string(settings.log_min_isr)}};
  out.runner.skips_bad_records = settings.skip_bad_records;
  MachineOptions& machine = out.runner.shard;
  machine.max_timeout = settings.max_timeout;
  machine.id_expiration = settings.id_expiration;
  machine.id_expiration_check = settings.id_expiration_check;
  machine.max_ids = static_cast<size_t>(settings.max_ids);
  machine.max_partitions = static_cast<size_t>(settings.max_partitions);
  return out;
}

// Lets `done` run by the deadline, with COORDINATOR_NOT_AVAILABLE if there is no result by then.
api::TransactionVerifier::Done with_deadline(const api::TransactionVerifier::Query& query,
                                             Executor& loop, api::TransactionVerifier::Done done) {
  struct Call {
    api::TransactionVerifier::Done done;  // null once called
    Timer timer;
  };
  const auto call = std::make_shared<Call>(Call{std::move(done), Timer(loop)});
  call->timer.at(query.deadline, [call, count = query.partitions.size()] {
    std::exchange(call->done, nullptr)({std::vector(count, ErrorCode::kCoordinatorNotAvailable)});
  });
  return [call](api::TransactionVerifier::Result result) {
    if (call->done == nullptr) return;
    call->timer.cancel();
    std::exchange(call->done, nullptr)(std::move(result));
  };
}

// Null for a command that never needs a new producer id.
int64_t* new_producer_id_of(Command& command) {
  if (auto* init = std::get_if<InitCommand>(&command)) return &init->new_producer_id;
  if (auto* end = std::get_if<EndCommand>(&command)) return &end->new_producer_id;
  return nullptr;
}

}  // namespace

struct Service::LoopParts {
  LoopParts(api::Services& services, const PeerContext& peers, Executor& on, Random& random)
      : loop(on),
        markers(services, peers, on, random.fork("markers")),
        verifier(peers, on, random.fork("verifier")) {}

  Executor& loop;
  MarkerSender markers;
  RemoteVerifier verifier;
};

Service::LoopParts& Service::parts_here(const AllLoops& loops) {
  if (loops.size() == 1) return *loops.front();
  const auto found = std::ranges::find_if(loops, [](const auto& one) { return one->loop.here(); });
  CHECK(found != loops.end()) << "not on an I/O loop";
  return **found;
}

Service::Service(const metadata::TransactionSettings& settings, api::Services& services,
                 const peer::Dialer& dialer, const std::string& listener,
                 const std::vector<Executor*>& loops, Random& random)
    : services_(services), max_partitions_(static_cast<size_t>(settings.max_partitions)) {
  const PeerContext peers{services.session, dialer, listener, services.options.self};
  for (Executor* loop : api::handler_loops(services, loops)) {
    const auto stream = random.fork(absl::StrCat("transaction links ", loops_.size()));
    loops_.push_back(std::make_shared<LoopParts>(services, peers, *loop, *stream));
  }
  // Shards and appends may outlive this object where the loops keep running, as in a simulation.
  const auto weak = std::make_shared<std::weak_ptr<Coordinator>>();
  CoordinatorOptions options = coordinator_options(settings, services.options.self);
  options.runner.shard.memory = services.memory;
  options.runner.shard.write_markers = [this, weak](const MarkerWrite& write) {
    if (weak->expired()) return;
    LoopParts& parts = parts_here(loops_);
    parts.markers.send(write, [weak, &loop = parts.loop](MarkerReport report) {
      if (const auto coordinator = weak->lock()) {
        coordinator->ask(std::move(report), loop, [](const transaction::Result&) {});
      }
    });
  };
  coordinator_ =
      std::make_shared<Coordinator>(options, services.session, services.partitions, loops, random);
  *weak = coordinator_;
  services.verifier = this;
  services.transactions = this;
}

void Service::stop() {
  coordinator_->stop();
  for (const std::shared_ptr<LoopParts>& parts : loops_) {
    parts->loop.post([parts] {
      parts->markers.stop();
      parts->verifier.stop();
    });
  }
}

void Service::verify(Query query, Executor& loop, Done done) {
  const auto refuse = [&](ErrorCode error) { done({std::vector(query.partitions.size(), error)}); };
  if (query.transactional_id.empty() || query.transactional_id.size() > kMaxTransactionalIdBytes) {
    return refuse(ErrorCode::kInvalidProducerIdMapping);
  }
  const coordinator::Place place = coordinator_->locate(query.transactional_id);
  if (place.error != ErrorCode::kNone) return refuse(place.error);
  Done bounded = with_deadline(query, loop, std::move(done));
  if (place.leader != services_.options.self) {
    return parts_here(loops_).verifier.verify(place.leader, std::move(query), std::move(bounded));
  }
  std::vector<PartitionRef> partitions;
  partitions.reserve(query.partitions.size());
  for (const Partition& one : query.partitions) {
    partitions.push_back({one.topic, one.index, one.topic_id});
  }
  add_partitions(services_,
                 {std::move(query.transactional_id),
                  {query.producer.value(), query.epoch.value()},
                  query.add ? AddCommand::Mode::kFromLeader : AddCommand::Mode::kVerify,
                  {}},
                 partitions, loop, std::move(bounded));
}

void ask(api::Services& services, Command command, Executor& loop,
         absl::AnyInvocable<void(Result)> done) {
  if (services.transactions == nullptr) return done({.error = ErrorCode::kCoordinatorNotAvailable});
  Coordinator& coordinator = services.transactions->coordinator();
  if (new_producer_id_of(command) == nullptr) {
    return coordinator.ask(std::move(command), loop, std::move(done));
  }
  auto first_result = [&services, &loop, again = command,
                       done = std::move(done)](Result result) mutable {
    if (!result.needs_producer_id) return done(std::move(result));
    services.producer_ids.next(
        loop, [&services, &loop, again = std::move(again),
               done = std::move(done)](absl::StatusOr<ProducerId> id) mutable {
          // The controller is not reachable now. Every client retries this error.
          if (!id.ok()) return done({.error = ErrorCode::kCoordinatorLoadInProgress});
          *new_producer_id_of(again) = id->value();
          services.transactions->coordinator().ask(std::move(again), loop, std::move(done));
        });
  };
  coordinator.ask(std::move(command), loop, std::move(first_result));
}

void add_partitions(api::Services& services, AddCommand command,
                    const std::vector<PartitionRef>& partitions, Executor& loop,
                    api::TransactionVerifier::Done done) {
  // Both checks come before any name is copied, so that they bound the memory of a request.
  if (services.transactions != nullptr &&
      partitions.size() > services.transactions->max_partitions()) {
    return done({std::vector(partitions.size(), ErrorCode::kPolicyViolation)});
  }
  std::vector<ErrorCode> errors(partitions.size(), ErrorCode::kOperationNotAttempted);
  std::vector<Uuid> ids(partitions.size());
  bool valid = true;
  services.session.with_image([&](const metadata::Image& image) {
    for (size_t i = 0; i < partitions.size(); ++i) {
      const auto& [topic, index, leaders_id] = partitions[i];
      const metadata::TopicImage* known = image.topic_by_name(topic);
      // One of the two brokers has missed a deletion. The producer retries.
      if (known != nullptr && !leaders_id.is_none() && known->id != leaders_id) known = nullptr;
      if (known != nullptr) ids[i] = known->id;
      const ErrorCode error = topic == kTransactionStateTopic ? ErrorCode::kTopicAuthorizationFailed
                                                              : api::seek(known, index).error;
      if (error == ErrorCode::kNone) continue;
      errors[i] = error;
      valid = false;
    }
  });
  if (!valid) return done({std::move(errors)});

  std::vector<NamedPartition> names;
  names.reserve(partitions.size());
  for (size_t i = 0; i < partitions.size(); ++i) {
    names.push_back({std::string(partitions[i].topic), partitions[i].index, ids[i]});
  }
  command.partitions.insert(names.begin(), names.end());
  ask(services, std::move(command), loop,
      [names = std::move(names), errors = std::move(errors),
       done = std::move(done)](const Result& result) mutable {
        for (size_t i = 0; i < names.size(); ++i) {
          errors[i] =
              result.missing.contains(names[i]) ? ErrorCode::kTransactionAbortable : result.error;
        }
        done({std::move(errors), result.stamp});
      });
}

}  // namespace barnabas::transaction
