#include "tests/simulation/clients/directory_operator.h"

#include <absl/strings/str_cat.h>

#include "kafka/messages/alter_replica_log_dirs.h"
#include "metadata/default_layers.h"
#include "metadata/settings/move_settings.h"
#include "tests/simulation/clients/move_operator.h"

namespace barnabas::simulation {

void DirectoryOperator::start() {
  if (every_ == Duration(0) || cluster_.options().directories == 1) return;
  random_ = cluster_.fork("directory operator");
  calls_.emplace(cluster_, cluster_.fork("directory calls"), findings_);
  act_later();
}

void DirectoryOperator::finish() {
  finishing_ = true;
  every_ = std::chrono::milliseconds(50);
  if (calls_.has_value()) act_later();
}

std::string DirectoryOperator::unfinished() const {
  if (requests_ > 0 || (calls_.has_value() && (calls_->busy() || cleanup().has_value()))) {
    return "directories: not cleaned up; ";
  }
  if (!client_.has_value()) return "";
  for (const std::string& name : cluster_.broker_names()) {
    if (!cluster_.running(name)) continue;
    for (const auto& directory : cluster_.broker(name)->log_dirs().describe()) {
      if (directory.futures.empty()) continue;
      return absl::StrCat(name, " moves ", directory.futures[0].topic, " to ", directory.path,
                          "; ");
    }
  }
  return "";
}

void DirectoryOperator::move(const std::string& broker, const std::string& topic, int32_t partition,
                             size_t to) {
  if (!client_.has_value()) {
    client_.emplace(cluster_.network(), loop_, cluster_.fork("directory moves"),
                    cluster_.bootstrap());
    for (int id = 1; const Endpoint& at : cluster_.bootstrap()) client_->knows(BrokerId(id++), at);
  }
  const std::string path = Cluster::directory_path(to);
  const std::string what = absl::StrCat("move ", topic, "-", partition, " to ", broker, path);
  cluster_.note(what);
  kafka::AlterReplicaLogDirsRequest request;
  request.dirs.emplace_back().path = path;
  request.dirs[0].topics.emplace_back().name = topic;
  request.dirs[0].topics[0].partitions.push_back(partition);
  ++requests_;
  client_->ask<kafka::AlterReplicaLogDirsResponse>(
      Cluster::broker_id(broker), request, std::chrono::seconds(2),
      [this, what](absl::StatusOr<const kafka::AlterReplicaLogDirsResponse*> response) {
        --requests_;
        if (!response.ok()) return;
        using enum kafka::ErrorCode;
        const kafka::ErrorCode error{(*response)->results.at(0).partitions.at(0).error_code};
        if (error == kNone || error == kReplicaNotAvailable || error == kKafkaStorageError ||
            error == kInvalidReplicaAssignment) {
          return;
        }
        findings_.report("I53 a sound request is refused with a documented error at most",
                         absl::StrCat(what, ": ", std::string(kafka::error_name(error))));
      });
}

void DirectoryOperator::act_later() {
  loop_.cancel(timer_);
  const auto spread = static_cast<uint64_t>(every_.count()) * 2;
  timer_ = loop_.after(Duration(1 + random_->below(spread)), [this] {
    act();
    act_later();
  });
}

void DirectoryOperator::act() {
  if (finishing_) {
    if (std::optional<proto::AdminRequest> request = cleanup()) call(*std::move(request));
    return;
  }
  const std::vector<std::string> brokers = cluster_.broker_names();
  const std::string& name = brokers[random_->below(brokers.size())];
  if (random_->chance(80)) return move_any(name);
  const bool cordons = random_->chance(40);
  std::optional<std::string> value;
  if (random_->chance(50)) {
    value = cordons ? Cluster::directory_path(random_->below(cluster_.disk_count(name)))
                    : std::to_string(2000 << random_->below(7));
  }
  call(setting_request(metadata::ResourceType::kBroker, name.substr(1),
                       cordons ? metadata::kCordonedLogDirs : metadata::kLogDirThrottledRate,
                       value));
}

void DirectoryOperator::move_any(const std::string& broker) {
  if (!cluster_.running(broker)) return;
  const auto directories = cluster_.broker(broker)->log_dirs().describe();
  const size_t from = random_->below(directories.size());
  const size_t to = (from + 1 + random_->below(directories.size() - 1)) % directories.size();
  if (const auto& futures = directories[from].futures; !futures.empty() && random_->chance(50)) {
    // Cancels a move, or gives it a third directory.
    move(broker, futures[0].topic, futures[0].id.index.value(), to);
  } else if (const auto& replicas = directories[from].replicas; !replicas.empty()) {
    const partition::Partition& replica = *replicas[random_->below(replicas.size())];
    move(broker, replica.topic(), replica.id().index.value(), to);
  }
}

void DirectoryOperator::call(proto::AdminRequest request) {
  if (calls_->busy()) return;
  cluster_.note(absl::StrCat("directories: ", request.ShortDebugString()));
  calls_->call(std::move(request), [](const proto::AdminAnswer&, bool) {});
}

std::optional<proto::AdminRequest> DirectoryOperator::cleanup() const {
  ControllerProcess* const active = cluster_.active_controller();
  if (active == nullptr) return std::nullopt;
  const auto& configs = active->controller().committed_image().all_configs();
  constexpr auto kType = metadata::ResourceType::kBroker;
  for (const std::string& name : cluster_.broker_names()) {
    for (const char* key : {metadata::kCordonedLogDirs, metadata::kLogDirThrottledRate}) {
      if (!metadata::configs_of(configs, kType, name.substr(1)).contains(key)) continue;
      return setting_request(kType, name.substr(1), key, std::nullopt);
    }
  }
  return std::nullopt;
}

}  // namespace barnabas::simulation
