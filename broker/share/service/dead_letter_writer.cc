#include "broker/share/service/dead_letter_writer.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <set>
#include <utility>

#include "broker/share/service/dead_letter_batch.h"
#include "common/probe.h"
#include "metadata/settings/config_keys.h"
#include "metadata/settings/group_settings.h"
#include "proto/admin.pb.h"

namespace barnabas::share {
namespace {

constexpr size_t kSourceReadBytes = size_t{64} << 10;

struct Attempt {
  DeadLetterJob job;
  DeadLetterOrigin origin;
  absl::StatusOr<DeadLetterBatch> batch{};
  int64_t local_start = 0;  // of the source's log; the records below it are tiered

  // Waits for the disk.
  void build() {
    batch = build_dead_letter_batch(origin, job.letters, [&](int64_t at) -> absl::StatusOr<Buffer> {
      const partition::PartitionView log = job.source->view();
      const Offset offset{at};
      if (!log.leading) return absl::UnavailableError("this broker is no longer its leader");
      if (offset < log.log_start) return absl::OutOfRangeError("it is below the log start");
      if (offset >= log.log_end) return Buffer();
      absl::StatusOr<Buffer> bytes = job.source->read_log(offset, kSourceReadBytes, log.log_end);
      if (bytes.ok() || absl::IsDataLoss(bytes.status())) return bytes;
      local_start = job.source->view().local_start.value();
      return absl::UnavailableError(bytes.status().message());
    });
  }
};

// Then makes the attempt again, without another creation.
void create_dead_letter_topic(const std::shared_ptr<Links>& links, DeadLetterJob job,
                              absl::AnyInvocable<void(DeadLetterOutcome)> done) {
  static constexpr Duration kCreationLimit = std::chrono::seconds(10);
  proto::AdminRequest request;
  proto::NewTopic& topic = *request.mutable_create_topics()->add_topics();
  topic.set_name(job.topic);
  topic.set_partitions(-1);
  topic.set_replication_factor(-1);
  proto::ConfigEntry& opt_in = *topic.add_configs();
  opt_in.set_key(metadata::kDeadLetterEnableKey);
  opt_in.set_value("true");
  proto::ConfigEntry& times = *topic.add_configs();  // as in Kafka
  times.set_key("message.timestamp.type");
  times.set_value("CreateTime");
  job.creates_topic = false;
  auto resume = [weak = std::weak_ptr(links), job = std::move(job),
                 done = std::move(done)](std::string error) mutable {
    const std::shared_ptr<Links> alive = weak.lock();
    if (alive == nullptr) return;
    if (error.empty()) return write_dead_letters(alive, std::move(job), std::move(done));
    done({std::move(job.letters),
          absl::StrCat("cannot create dead letter topic ", job.topic, ": ", error)});
  };
  broker::ControllerSession& session = links->services().session;
  session.admin(
      std::move(request), kCreationLimit,
      [&session, &loop = links->loop(),
       resume = std::move(resume)](absl::StatusOr<proto::AdminAnswer> answer) mutable {
        std::string error(answer.ok() ? answer->error().message() : answer.status().message());
        const proto::CreateTopicsAnswer created =
            answer.ok() ? answer->create_topics() : proto::CreateTopicsAnswer();
        for (const proto::CreatedTopic& one : created.topics()) {
          if (one.error().code() == static_cast<int>(kafka::ErrorCode::kTopicAlreadyExists))
            continue;
          error += one.error().message();
          LOG_IF(INFO, error.empty()) << "created the dead letter topic " << one.name();
        }
        Task report = [error, resume = std::move(resume)]() mutable { resume(error); };
        session.when_applied(
            LogIndex{created.index()}, kCreationLimit,
            [&loop, report = std::move(report)]() mutable { loop.post(std::move(report)); });
      });
}

}  // namespace

void write_dead_letters(const std::shared_ptr<Links>& links, DeadLetterJob job,
                        absl::AnyInvocable<void(DeadLetterOutcome)> done) {
  // A group that consumes its own dead letter topic would otherwise feed itself without end.
  if (job.topic.empty() || job.topic == job.source->topic()) {
    return done({std::move(job.letters), ""});
  }
  const api::Services& services = links->services();
  absl::Status usable;
  std::vector<metadata::TopicSettings> targets;
  services.session.with_image([&](const metadata::Image& image) {
    usable = metadata::check_dead_letter_topic(image, job.topic);
    if (!usable.ok()) return;
    std::set<BrokerId> leaders;
    for (const metadata::PartitionImage& state : image.topic_by_name(job.topic)->partitions) {
      if (state.leader == kNoBroker || !leaders.insert(state.leader).second) continue;
      metadata::TopicSettings settings = metadata::topic_settings(image, job.topic, state.leader);
      if (targets.empty() || targets.back() != settings) targets.push_back(std::move(settings));
    }
  });
  if (absl::IsNotFound(usable) && job.creates_topic) {
    return create_dead_letter_topic(links, std::move(job), std::move(done));
  }
  if (!usable.ok()) return done({std::move(job.letters), std::string(usable.message())});

  DeadLetterOrigin origin{job.group,
                          job.source->topic(),
                          job.source->id().index.value(),
                          job.copy,
                          links->services().clock.wall().time_since_epoch().count(),
                          job.source->id().topic,
                          std::move(targets)};
  const auto attempt = std::make_shared<Attempt>(Attempt{std::move(job), std::move(origin)});
  // Links keeps itself alive while it runs a callback.
  auto produce = [&links = *links, attempt, done = std::move(done)]() mutable {
    const std::string& topic = attempt->job.topic;
    if (!attempt->batch.ok()) {
      DeadLetters first = attempt->job.letters.front();
      first.end = first.first + 1;
      const absl::Status& status = attempt->batch.status();
      const bool is_tiered = absl::IsUnavailable(status) && first.first < attempt->local_start;
      return done({.letters = {first},
                   .error = absl::StrCat(
                       "cannot write to dead letter topic ", topic, ": offset ", first.first,
                       is_tiered ? " is in the object store: " : ": ", status.message()),
                   .local_start = is_tiered ? std::optional(attempt->local_start) : std::nullopt});
    }
    if (attempt->batch->bytes.empty()) {
      return done({std::move(attempt->batch->letters), "", attempt->batch->gaps});
    }
    links.produce(
        topic, attempt->origin.partition, std::move(attempt->batch->bytes),
        [attempt, done = std::move(done)](std::string error) mutable {
          INJECTED_BUG("share: a failed dead letter counts as written", error.clear());
          if (!error.empty()) {
            error =
                absl::StrCat("cannot write to dead letter topic ", attempt->job.topic, ": ", error);
          }
          done({std::move(attempt->batch->letters), std::move(error), attempt->batch->gaps});
        });
  };
  links->off_loop([attempt] { attempt->build(); }, std::move(produce));
}

}  // namespace barnabas::share
