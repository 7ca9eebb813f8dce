// A mirror's source, as one broker reaches it: the credentials, the addresses and the metadata.
// Lives on one loop. Destroying it drops the open calls without a result.
#pragma once

#include <absl/status/statusor.h>

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/mirror/source/connection.h"
#include "common/task_scope.h"
#include "metadata/mirrors.h"
#include "security/sasl/settings.h"

namespace barnabas::mirror {

// How to connect, by a mirror's settings file.
struct Access {
  std::shared_ptr<Transport> transport;
  std::optional<sasl::Login> login = {};  // with OAUTHBEARER, the password is a token
  std::map<std::string, std::string> extensions = {};
};

// Reads the file, perhaps on another thread. `done` may run on any thread. No error has a secret.
using OpenAccess = std::function<void(const metadata::MirrorLink& link,
                                      absl::AnyInvocable<void(absl::StatusOr<Access>)> done)>;

// One Metadata response.
struct SourceView {
  struct Leader {
    int32_t broker = -1;
    LeaderEpoch epoch = kNoLeaderEpoch;
  };
  struct Topic {
    int16_t error_code = 0;
    Uuid id;
    bool is_internal = false;
    std::vector<Leader> partitions;
  };

  std::string cluster_id;
  std::map<int32_t, Endpoint> brokers;
  std::map<std::string, Topic> topics;
};

// The entries of one resource in a DescribeConfigs response.
template <class Configs>
metadata::ConfigMap described_settings(const Configs& configs) {
  metadata::ConfigMap described;
  for (const auto& config : configs) {
    if (config.value.has_value()) described.emplace(config.name, *config.value);
  }
  return described;
}

class Source {
 public:
  // The file is read again at this interval, for new passwords, certificates and tokens.
  static constexpr Duration kReopenEvery = std::chrono::minutes(5);
  static constexpr Duration kReopenAfterFailure = std::chrono::seconds(3);
  // Named limit: of the brokers in a response.
  static constexpr size_t kMaxBrokers = 1000;

  // `on_open` runs once, when the first access has been read.
  Source(metadata::MirrorLink link, OpenAccess open, Executor& loop, Task on_open);

  // About once a second.
  void tick();
  bool is_open() const { return access_.transport != nullptr; }
  // Why the settings cannot be read, or the last request for metadata has failed or is overdue.
  std::string problem() const;

  // The rest needs is_open().

  // Asks the next broker in turn, and others if it fails. nullopt: for all topics.
  using Described = absl::AnyInvocable<void(const absl::StatusOr<SourceView>&)>;
  void describe(std::optional<std::vector<std::string>> topics, Described done);
  // For calls that the broker does not park.
  Connection& shared(const Endpoint& to) { return shared_.to(to); }
  // The shared connection that has described the source last.
  Connection& any() { return shared(described_by_); }
  std::unique_ptr<Connection> connect(const Endpoint& to);
  // The brokers have refused the login, so the file may have changed.
  void note_failure(const absl::Status& status);

 private:
  using Names = std::shared_ptr<const std::optional<std::vector<std::string>>>;

  void reopen();
  void opened(absl::StatusOr<Access> access);
  void describe_at(std::vector<Endpoint> candidates, const Names& topics, Described done);

  const metadata::MirrorLink link_;
  const OpenAccess open_;
  Executor& loop_;
  Task on_open_;
  Access access_;
  // Connections read it at each login, so a new token reaches the open ones too.
  std::shared_ptr<sasl::Login> login_;
  bool is_opening_ = false;
  Instant opened_at_{};
  Instant reopen_at_{};
  std::string open_error_, describe_error_;
  std::optional<Instant> describing_since_;
  std::vector<Endpoint> brokers_;
  size_t turn_ = 0;
  Endpoint described_by_;
  Connections shared_{[this](const Endpoint& to) { return connect(to); }};
  TaskScope tasks_{loop_};
};

}  // namespace barnabas::mirror
