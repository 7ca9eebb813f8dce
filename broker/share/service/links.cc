#include "broker/share/service/links.h"

#include <utility>

#include "broker/api/reader_pool.h"
#include "broker/api/replicas.h"
#include "broker/share/service/peer_calls.h"
#include "broker/transaction/service/peer_channel.h"
#include "kafka/messages/delete_share_group_state.h"
#include "kafka/messages/initialize_share_group_state.h"
#include "kafka/messages/read_share_group_state.h"
#include "kafka/messages/read_share_group_state_summary.h"
#include "kafka/messages/write_share_group_state.h"

namespace barnabas::share {

using kafka::ErrorCode;

struct Links::Channels {
  // Dropping it closes the links and drops the open calls.
  template <class Call>
  struct Of {
    Of(const transaction::PeerContext& peers, Executor& loop, Random& random)
        : channel(std::make_shared<transaction::PeerChannel<Call>>(
              peers, loop, random.fork(std::to_string(Call::Request::kApiKey)))) {}
    void send(BrokerId to, auto&&... members) {
      channel->send(to, Call{std::forward<decltype(members)>(members)...});
    }
    std::shared_ptr<transaction::PeerChannel<Call>> channel;
  };

  Channels(const transaction::PeerContext& peers, Executor& loop, Random& random)
      : initialize(peers, loop, random),
        read(peers, loop, random),
        write(peers, loop, random),
        erase(peers, loop, random),
        summarize(peers, loop, random),
        produce(peers, loop, random),
        end_offsets(peers, loop, random),
        load(peers, loop, random) {}

  Of<StateCall<kafka::InitializeShareGroupStateRequest>> initialize;
  Of<StateCall<kafka::ReadShareGroupStateRequest>> read;
  Of<StateCall<kafka::WriteShareGroupStateRequest>> write;
  Of<StateCall<kafka::DeleteShareGroupStateRequest>> erase;
  Of<StateCall<kafka::ReadShareGroupStateSummaryRequest>> summarize;
  Of<ProduceCall> produce;
  Of<EndOffsetsCall> end_offsets;
  Of<LoadCall> load;
};

Links::Links(api::Services& services, Coordinator& coordinator,
             const transaction::PeerContext& peers, Executor& loop, Random& random)
    : services_(services),
      coordinator_(coordinator),
      loop_(loop),
      channels_(std::make_unique<Channels>(peers, loop, random)) {}

Links::~Links() = default;

void Links::stop() { channels_.reset(); }

template <class Argument>
absl::AnyInvocable<void(Argument)> Links::posted(absl::AnyInvocable<void(Argument)> done) {
  return [weak = weak_from_this(), &loop = loop_, done = std::move(done)](Argument result) mutable {
    loop.post([weak, done = std::move(done), result = std::move(result)]() mutable {
      const std::shared_ptr<Links> self = weak.lock();
      if (self != nullptr && self->channels_ != nullptr) done(std::move(result));
    });
  };
}

void Links::send(Command command, StateDone done) {
  using Kind = Command::Kind;
  if (channels_ == nullptr) return;
  done = posted(std::move(done));
  const coordinator::Place place = coordinator_.locate(command.route);
  const Kind kind = command.kind;
  if (!place.topic_exists && kind == Kind::kInitialize) {
    return coordinator_.internal_topic().create(loop_, [done = std::move(done)]() mutable {
      done({.error = ErrorCode::kCoordinatorNotAvailable});
    });
  }
  if (!place.topic_exists && kind == Kind::kRead) {
    return done({.error = ErrorCode::kGroupIdNotFound});
  }
  if (!place.topic_exists && kind != Kind::kWrite) return done({});
  if (place.error != ErrorCode::kNone) return done({.error = place.error});
  if (place.leader == services_.options.self) {
    return coordinator_.ask_partition(place.partition.index.value(), std::move(command), loop_,
                                      std::move(done));
  }
  const auto over = [&](auto& channel) {
    channel.send(place.leader, std::move(command), std::move(done));
  };
  switch (kind) {
    case Kind::kInitialize:
      return over(channels_->initialize);
    case Kind::kRead:
      return over(channels_->read);
    case Kind::kWrite:
      return over(channels_->write);
    case Kind::kDelete:
      return over(channels_->erase);
    case Kind::kSummarize:
      return over(channels_->summarize);
  }
}

void Links::produce(const std::string& topic, int32_t preferred, Buffer batch, ProduceDone done) {
  if (channels_ == nullptr) return;
  done = posted(std::move(done));
  api::ReplicaLookup at;
  services_.session.with_image([&](const metadata::Image& image) {
    const metadata::TopicImage* found = image.topic_by_name(topic);
    const size_t count = found == nullptr ? 0 : found->partitions.size();
    for (size_t i = 0; i < count && at.leader.leader == kNoBroker; ++i) {
      at = api::seek(found, static_cast<int32_t>((static_cast<size_t>(preferred) + i) % count));
    }
  });
  if (at.leader.leader == kNoBroker) return done("none of its partitions has a leader");
  if (at.leader.leader != services_.options.self) {
    return channels_->produce.send(at.leader.leader, topic, at.id.index.value(), std::move(batch),
                                   std::move(done));
  }
  api::find_replica(services_, at);
  if (at.error != ErrorCode::kNone) return done(produce_error(at.error, ""));
  if (services_.log_dirs.full_disk_of(at.id) != nullptr)
    return done("the disk of the partition's leader is nearly full");
  const auto finish = [done = std::make_shared<ProduceDone>(std::move(done))](
                          const partition::ProduceResult& answer) {
    (*done)(produce_error(answer.error, answer.message));
  };
  const std::optional<partition::ProduceResult> answer =
      at.replica->produce(batch, /*acks=*/-1, loop_.now() + kProduceTimeout, loop_, finish);
  if (answer.has_value()) finish(*answer);
}

void Links::end_offsets(const std::vector<metadata::TopicPartition>& partitions,
                        absl::AnyInvocable<void(EndOffsets)> done) {
  struct Gathered {
    size_t pending = 1;  // one for this function
    EndOffsets ends;
    absl::AnyInvocable<void(EndOffsets)> done;
  };
  if (channels_ == nullptr) return;
  const auto gathered = std::make_shared<Gathered>();
  gathered->done = posted(std::move(done));
  const auto add = [gathered](EndOffsets ends) {
    gathered->ends.merge(ends);
    if (--gathered->pending == 0) gathered->done(std::move(gathered->ends));
  };
  std::map<BrokerId, EndOffsetsCall::Named> by_leader;
  services_.session.with_image([&](const metadata::Image& image) {
    for (const metadata::TopicPartition& id : partitions) {
      const metadata::TopicImage* topic = image.topic(id.topic);
      const BrokerId leader = api::seek(topic, id.index.value()).leader.leader;
      if (leader != kNoBroker) by_leader[leader][{topic->name, id.index.value()}] = id;
    }
  });
  EndOffsets local;
  for (auto& [leader, named] : by_leader) {
    if (leader != services_.options.self) {
      ++gathered->pending;
      channels_->end_offsets.send(leader, std::move(named), add);
      continue;
    }
    for (const auto& [name, id] : named) {
      const std::shared_ptr<partition::Partition> replica = services_.partitions.find(id);
      if (replica == nullptr) continue;
      const partition::ListOffsetsResult answer = replica->list_offsets({});
      if (answer.error == ErrorCode::kNone) local[id] = answer.offset.value();
    }
  }
  add(std::move(local));
}

void Links::load(BrokerId leader, Key key) {
  if (channels_ != nullptr) channels_->load.send(leader, std::move(key));
}

void Links::off_loop(Task work, Task done) {
  if (channels_ == nullptr) return;
  Task then = [done = posted<bool>([done = std::move(done)](bool) mutable { done(); })]() mutable {
    done(true);
  };
  if (services_.readers != nullptr) {
    return services_.readers->run(std::move(work), loop_, std::move(then));
  }
  work();
  then();
}

}  // namespace barnabas::share
