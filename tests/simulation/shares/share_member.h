// A share consumer. It accepts most records, and rejects, releases or forgets the others. It has
// one session, with one request at a time, for each broker.

#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "kafka/messages/share_fetch.h"
#include "tests/simulation/clients/client.h"
#include "tests/simulation/shares/delivery_ledger.h"

namespace barnabas::simulation {

class ShareMember {
 public:
  static constexpr char kGroup[] = "workers";
  static constexpr char kTopic[] = "queue";

  ShareMember(std::unique_ptr<Client> client, std::string id, DeliveryLedger& ledger);

  const std::string& trouble() const { return trouble_; }
  BrokerId coordinator() const { return coordinator_; }
  Client& client() { return *client_; }

 private:
  struct Decision {
    DeliveryLedger::Outcome outcome;
    int count = 0;
  };
  using Decisions = std::map<DeliveryLedger::Place, Decision>;
  struct Session {
    int32_t epoch = 0;
    bool busy = false;
    std::set<int32_t> partitions;
    Decisions decisions;  // not sent yet
  };

  void later(Duration delay, Task task);
  void find_coordinator();
  void heartbeat();
  void serve_sessions();
  void serve(BrokerId broker);
  template <class Request>
  Request request(Session& session, const Decisions& decisions);
  void fetch(BrokerId broker, const std::set<int32_t>& partitions);
  void acknowledge(BrokerId broker);
  void confirm(const Decisions& decisions, int32_t partition, int16_t error);
  void process(Session& session, const kafka::ShareFetchResponse::PartitionData& data,
               Instant sent);
  // Ends a request. `error`: of the whole request; not 0 loses the session.
  void resume(BrokerId broker, int16_t error, bool failed);

  const std::unique_ptr<Client> client_;
  const std::string id_;
  DeliveryLedger& ledger_;
  const bool record_limit_;
  BrokerId coordinator_ = kNoBroker;
  int32_t member_epoch_ = 0;
  std::set<int32_t> assignment_;
  Uuid topic_;
  std::map<BrokerId, Session> sessions_;
  std::string trouble_;
  const std::shared_ptr<char> alive_ = std::make_shared<char>();
};

}  // namespace barnabas::simulation
