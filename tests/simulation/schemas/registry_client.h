// A client of the registry's REST API, and a producer of single records. The simulator has no HTTP,
// so a request is handed to the broker's loop, as its listener would do.

#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "tests/simulation/clients/client.h"
#include "tests/simulation/cluster/cluster.h"

namespace barnabas::simulation {

class RegistryClient {
 public:
  struct Response {
    int status = 0;  // 0: none came
    std::string body;

    int32_t id() const;  // of a registration
  };
  using Done = std::function<void(const Response&)>;

  RegistryClient(Cluster& cluster, const std::string& node);
  ~RegistryClient();

  // An Avro schema that differs for each `name`, and is compatible with all others.
  static std::string schema(const std::string& name);
  static bool has_schema(const Response& response, const std::string& name);

  void ask(const std::string& broker, const std::string& method, const std::string& target,
           const std::string& body, Done done);
  void add(const std::string& broker, const std::string& subject, const std::string& name,
           Done done);
  void get(const std::string& broker, int32_t id, Done done);
  // To partition 0, once. nullopt: no response came.
  void produce(const std::string& topic, int32_t id,
               std::function<void(std::optional<kafka::ErrorCode>)> done);

  Client& kafka() { return client_; }

 private:
  Cluster& cluster_;
  const std::string node_;
  Client client_;
  std::shared_ptr<char> alive_ = std::make_shared<char>();
};

}  // namespace barnabas::simulation
