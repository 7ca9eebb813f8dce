// How a subcommand declares its options and what it runs. Only grammar.cc sees CLI11, whose headers
// are slow to compile.
//
//   void define_node_undrain(Command& command) {
//     auto& node = command.store<int32_t>();
//     command.option("node", node, "Broker ID").required();
//     command.run = [&](const Context& context) { ... return 0; };
//   }

#pragma once

#include <glog/logging.h>

#include <any>
#include <deque>
#include <functional>
#include <span>
#include <variant>

#include "cli/framework/client_names.h"
#include "cli/framework/options.h"
#include "cli/output/output.h"

namespace barnabas::cli {

// The environment of a running command. Neither client connects before its first request.
struct Context {
  AdminClient& client;   // the controllers
  ClusterPort& brokers;  // the Kafka admin client
  const Output& output;
  const CommonOptions& common;
  const Patience& patience;
  int64_t now_ms = 0;  // since 1970
};

// A flag ("-p,--partitions") or a positional argument ("topic"). A flag with a vector is
// repeatable.
struct Option {
  using Target =
      std::variant<bool*, int32_t*, int64_t*, std::string*, std::vector<std::string>*,
                   std::optional<int32_t>*, std::optional<double>*, std::optional<std::string>*>;

  Option& required() {
    is_required = true;
    return *this;
  }
  Option& one_of(std::vector<std::string> values) {
    choices = std::move(values);
    return *this;
  }
  template <class Number>
  Option& range(Number min, Number max) {
    CHECK_LE(min, max);
    limits = std::pair(min, max);
    return *this;
  }
  // `flag` must be declared before this option.
  Option& excludes(const char* flag) {
    excluded = flag;
    return *this;
  }

  const char* names;
  Target target;
  const char* help;
  bool is_required = false;
  std::vector<std::string> choices = {};
  std::variant<std::monostate, std::pair<int32_t, int32_t>, std::pair<int64_t, int64_t>,
               std::pair<double, double>>
      limits = {};
  const char* excluded = nullptr;
};

class Command;

// A row of the command table (cli/commands/table.h).
struct CommandEntry {
  const char* path;                    // "topic create"
  const char* summary;                 // for --help; nullptr: a hidden command that parses no flags
  void (*define)(Command&) = nullptr;  // nullptr: a group of subcommands
};
using CommandTable = std::span<const CommandEntry>;

// The input of a validation step, besides the command's own options.
struct Input {
  const CommonOptions& common;
  const std::vector<std::string>& words;  // the whole command line, without the program's name
  int64_t now_ms = 0;
};

class Command {
 public:
  using Validator = std::function<Result<void>(const Input&)>;

  Command() = default;
  // Options and callbacks refer to the stored values.
  Command(const Command&) = delete;
  Command& operator=(const Command&) = delete;

  // A new value that lives as long as the command.
  template <class T>
  T& store() {
    return values_.emplace_back().emplace<T>();
  }
  // The first stored value of this type.
  template <class T>
  const T& stored() const {
    for (const std::any& value : values_) {
      if (const T* found = std::any_cast<T>(&value)) return *found;
    }
    LOG(FATAL) << "the command stores no value of this type";
  }

  // --help lists options in the order of these calls.
  template <class T>
  Option& option(const char* names, T& target, const char* help) {
    return options_.emplace_back(Option{names, &target, help});
  }
  // An option whose values are key=value. `label` names it in error messages.
  void pairs(const char* names, const char* label,
             std::vector<std::pair<std::string, std::string>>& target, const char* help);
  // pairs() for configs, whose times and sizes may have units.
  void configs(const char* names, const char* label,
               std::vector<std::pair<std::string, std::string>>& target, const char* help);
  // An option whose value is a time, such as 30s.
  void duration(const char* flag, std::optional<Milliseconds>& target, const char* help);
  // Adds a step that checks or converts options after parsing. Steps run in order, before any
  // request is sent; the first problem ends the command.
  void validate(Validator step) { validators_.push_back(std::move(step)); }
  // Adds --yes. Without it, the command asks on a terminal and fails in a script. `describe` says
  // what would be lost, completing "this ...", or returns "" if nothing would.
  void destroys(std::function<std::string(const Context&)> describe);

  const std::deque<Option>& options() const { return options_; }
  const std::vector<Validator>& validators() const { return validators_; }

  // Exactly one of these is set. Both return the exit code. `run_local` needs no cluster and is
  // called before any thread starts.
  std::function<int(const Context&)> run;
  std::function<int(const Output&)> run_local;
  std::function<std::string(const Context&)> loss;  // see destroys()
  // What a warning names in place of the cluster, unless it returns "".
  std::function<std::string(const CommonOptions&)> target;

  Milliseconds default_timeout{10'000};
  bool watchable = false;            // takes --watch; only for commands that change nothing
  bool reports_progress = false;     // suppresses the "still trying" notes
  bool takes_properties = false;     // accepts librdkafka properties with -X
  bool timeout_per_request = false;  // --timeout limits each request to a broker, not the command
  // Set if data from brokers is optional: their time limit, with no wait for a failover.
  std::optional<Milliseconds> broker_timeout;

 private:
  std::deque<std::any> values_;
  std::deque<Option> options_;
  std::vector<Validator> validators_;
};

// Declares --topic TOPIC[:PARTITION,...], which may be repeated.
Option& topics_option(Command& command, std::vector<TopicChoice>& topics, const char* help);

}  // namespace barnabas::cli
