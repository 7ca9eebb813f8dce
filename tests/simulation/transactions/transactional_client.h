// The requests of a transactional producer, in the original protocol or in version 2. Each step
// finds its broker and retries until it gets a definite response.

#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "tests/simulation/clients/client.h"

namespace barnabas::simulation {

struct TransactionalWrite {
  std::string topic;
  int32_t partition = 0;
  std::string value;
  std::string key{};  // empty: none
};

class TransactionalClient {
 public:
  using Done = std::function<void(kafka::ErrorCode)>;

  // The one group, and the one partition whose offsets it commits.
  static constexpr char kGroup[] = "copier";
  static constexpr char kInputTopic[] = "txn-log";

  struct Options {
    std::string id;
    bool version_2 = false;
    Duration timeout{};
    // A deposed group coordinator serves old offsets until it learns of that, as in Kafka.
    std::function<bool(BrokerId)> is_deposed;
  };

  TransactionalClient(std::unique_ptr<Client> client, Options options)
      : client_(std::move(client)), options_(std::move(options)) {}

  // Also gives up the steps that are under way.
  void init(Done done);
  void add_partitions(const std::vector<TransactionalWrite>& writes, Done done);
  void produce(const TransactionalWrite& write, Done done);
  void commit_offset(Offset offset, Done done);
  void end(bool commit, Done done);
  // With require_stable.
  void fetch_offset(std::function<void(Offset)> done);

  // A request since init() got no response, so it may still arrive.
  bool lost_a_request() const { return lost_a_request_; }
  const Options& options() const { return options_; }
  const std::string& trouble() const { return trouble_; }
  // Runs `task` unless this client has gone or called init() by then.
  void after(Duration delay, std::function<void()> task);

 private:
  enum class KeyType : int8_t { kGroup = 0, kTransaction = 1 };
  // Calls its argument with the broker to ask, or with kNoBroker.
  using Locate = std::function<void(std::function<void(BrokerId)>)>;

  Locate coordinator(KeyType type);
  // `read` gives the response's error. `done` gets the first one that is not retriable.
  template <class Response, class Request>
  void call(Locate locate, Request request, int16_t version,
            std::function<int16_t(const Response&)> read, Done done);
  template <class Request>
  Request request_of_producer() const;
  void produce_batch(const TransactionalWrite& write, const Buffer& batch, int attempt, Done done);

  const std::unique_ptr<Client> client_;
  const Options options_;
  std::map<KeyType, BrokerId> coordinators_;
  int64_t producer_ = -1;
  int16_t epoch_ = -1;
  std::map<std::pair<std::string, int32_t>, int32_t> sequences_;
  std::set<std::string> topics_;  // requests borrow these names
  bool lost_a_request_ = false;
  std::string trouble_;
  std::shared_ptr<char> session_ = std::make_shared<char>();
};

}  // namespace barnabas::simulation
