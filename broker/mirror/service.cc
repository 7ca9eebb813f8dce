#include "broker/mirror/service.h"

#include <map>
#include <utility>
#include <vector>

#include "broker/mirror/runner.h"
#include "common/mutex.h"
#include "common/timer.h"

namespace barnabas::mirror {

struct Service::Shown {
  struct OfMirror {
    CopyTotals totals;
    bool is_paused;
  };
  Mutex mutex;
  std::map<std::string, OfMirror> mirrors GUARDED_BY(mutex);
};

class Service::Runners {
 public:
  Runners(const BrokerParts& broker, Executor& loop, Conditions& conditions, Shown& shown)
      : broker_(broker), loop_(loop), conditions_(conditions), shown_(shown) {}

  void update_all() {
    std::vector<metadata::MirrorLink> links;
    broker_.services.session.with_image([&](const metadata::Image& image) {
      for (const auto& [name, link] : image.mirrors()) links.push_back(link);
    });
    std::erase_if(runners_, [&](const auto& runner) {
      return std::ranges::count(links, runner.first, &metadata::MirrorLink::id) == 0;
    });
    for (const metadata::MirrorLink& link : links) {
      Runner& runner =
          runners_.try_emplace(link.id, broker_, loop_, conditions_, link).first->second;
      runner.set_link(link);
      runner.update_all();
    }
    if (!timer_.pending()) tick();
  }

  void update(const std::vector<metadata::TopicPartition>& ids) {
    for (auto& [id, runner] : runners_) runner.update(ids);
  }

  void stop() {
    timer_.cancel();
    runners_.clear();
  }

 private:
  void tick() {
    std::map<std::string, Shown::OfMirror> mirrors;
    for (auto& [id, runner] : runners_) {
      const bool is_paused = runner.link().state == metadata::MirrorLink::State::kPaused;
      mirrors.emplace(runner.link().name, Shown::OfMirror{runner.tick(), is_paused});
    }
    if (!runners_.empty()) timer_.after(std::chrono::seconds(1), [this] { tick(); });
    const MutexLock lock(shown_.mutex);
    shown_.mirrors = std::move(mirrors);
  }

  const BrokerParts& broker_;
  Executor& loop_;
  Conditions& conditions_;
  Shown& shown_;
  std::map<Uuid, Runner> runners_;
  Timer timer_{loop_};
};

Service::Service(BrokerParts broker, std::shared_ptr<Conditions> conditions,
                 std::function<Executor&()> start_loop)
    : broker_(std::move(broker)),
      conditions_(std::move(conditions)),
      start_loop_(std::move(start_loop)),
      shown_(std::make_unique<Shown>()) {}

Service::~Service() = default;

void Service::image_changed(const metadata::Image& image, const metadata::Delta& delta) {
  const auto changed = delta.configs.lower_bound({metadata::ResourceType::kMirror, ""});
  const bool is_all =
      !std::exchange(has_seen_image_, true) || delta.whole ||
      (changed != delta.configs.end() && changed->first == metadata::ResourceType::kMirror);
  if (is_stopped_ || (runners_ == nullptr && (!is_all || image.mirrors().empty()))) {
    return;
  }
  if (runners_ == nullptr) {
    loop_ = &start_loop_();
    runners_ = std::make_shared<Runners>(broker_, *loop_, *conditions_, *shown_);
    relay_.start(*loop_);
  }
  const std::weak_ptr<Runners> runners = runners_;
  if (is_all || !delta.removed_topics.empty()) {
    return loop_->post([runners] {
      if (const auto alive = runners.lock()) alive->update_all();
    });
  }
  std::vector<metadata::TopicPartition> ids;
  for (const metadata::TopicPartition& id : delta.partitions) {
    const metadata::PartitionImage* state = image.partition(id);
    if (state != nullptr && state->mirror) ids.push_back(id);
  }
  if (ids.empty()) return;
  loop_->post([runners, ids = std::move(ids)] {
    if (const auto alive = runners.lock()) alive->update(ids);
  });
}

void Service::stop() {
  relay_.stop();
  if (std::exchange(is_stopped_, true) || runners_ == nullptr) return;
  loop_->post([runners = std::weak_ptr(runners_)] {
    if (const auto alive = runners.lock()) alive->stop();
  });
}

void Service::collect(Exposition& into) const {
  const MutexLock lock(shown_->mutex);
  const auto collect_mirror = [&](const Labels& labels, const Shown::OfMirror& mirror) {
    const CopyTotals& totals = mirror.totals;
    const auto gauge = [&](const char* name, const char* help, double value) {
      into.gauge(name, help, value, labels);
    };
    gauge("barnabas_mirror_partitions", "Mirrored partitions that this broker leads and copies",
          static_cast<double>(totals.copying));
    gauge("barnabas_mirror_stopped_partitions",
          "Mirrored partitions that this broker leads, and that have stopped",
          static_cast<double>(totals.stopped));
    gauge("barnabas_mirror_lag_records",
          "Offsets by which this broker's mirrored leaders trail the source, as last seen",
          static_cast<double>(totals.lag_records));
    gauge("barnabas_mirror_lag_seconds",
          "Longest time since a mirrored leader of this broker was caught up with the source",
          static_cast<double>(totals.lag_ms) / 1000);
    gauge("barnabas_mirror_late_records",
          "Offsets in the source of this broker's promoted leaders, from the first record that "
          "this cluster lacks",
          static_cast<double>(totals.late_records));
    gauge("barnabas_mirror_paused", "1 while an operator has paused the mirror",
          mirror.is_paused ? 1 : 0);
    into.counter("barnabas_mirror_bytes_total", "Bytes that this broker has copied from the source",
                 static_cast<double>(totals.bytes), labels);
  };
  for (const auto& [name, mirror] : shown_->mirrors) collect_mirror({{"mirror", name}}, mirror);
}

}  // namespace barnabas::mirror
