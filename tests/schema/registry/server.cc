// Serves the schema registry on a free loopback port, and prints its URL.
//
//   server LOG_FILE
//
// The log has a line for each record: the key, and a tab and the value unless it is a tombstone.

#include "common/http/server.h"

#include <glog/logging.h>
#include <unistd.h>

#include <fstream>
#include <iostream>

#include "broker/registry/rest/operation.h"

namespace barnabas::registry {
namespace {

class FileRegistry {
 public:
  explicit FileRegistry(const char* path) : log_(path, std::ios::app) {
    std::ifstream lines(path);
    for (std::string line; std::getline(lines, line);) {
      const size_t tab = line.find('\t');
      Record record{line.substr(0, tab), std::nullopt};
      if (tab != std::string::npos) record.value = line.substr(tab + 1);
      replay(record);
    }
    commit(store_.repairs());
  }

  http::Response handle(const http::Request& request) {
    absl::StatusOr<Operation> operation = parse_operation(request, env_.limits);
    if (!operation.ok()) return error_response(operation.status());
    follow_alias(store_, *operation);
    Outcome outcome = execute(env_, *operation);
    commit(outcome.records);
    return std::move(outcome.response);
  }

 private:
  void commit(const Records& records) {
    for (const auto& [key, value] : records) log_ << key << (value ? "\t" + *value : "") << '\n';
    CHECK(log_.flush());
    for (const Record& record : records) replay(record);
  }

  void replay(const Record& record) {
    const absl::Status status = store_.replay(record.key, record.value);
    CHECK(status.ok()) << status;
  }

  std::ofstream log_;
  Store store_;
  SchemaCache cache_;
  const Environment env_{store_, cache_};
};

void serve(const char* log_path) {
  FileRegistry registry(log_path);
  const auto server = http::Server::start(
      {"127.0.0.1", 0},
      {.max_body_bytes = Limits().body_bytes, .all_methods = true, .chunked_bodies = true},
      [&](const http::Request& request, http::Respond respond) {
        respond(registry.handle(request));
      });
  CHECK(server.ok()) << server.status();
  std::cout << "http://" << to_string((*server)->endpoint()) << std::endl;
  pause();
}

}  // namespace
}  // namespace barnabas::registry

int main(int argc, char** argv) {
  CHECK_EQ(argc, 2) << "usage: server LOG_FILE";
  barnabas::registry::serve(argv[1]);
}
