// barnabas completion, and the hidden verb behind it.

#include "cli/commands/completion.h"

#include <algorithm>

#include "cli/commands/quorum/quorum_verbs.h"
#include "cli/commands/schema/registry_options.h"
#include "cli/commands/table.h"
#include "client/connection/error_advice.h"
#include "client/health/health.h"
#include "client/operations/mirrors.h"
#include "client/operations/settings.h"
#include "common/escape.h"

namespace barnabas::cli {
namespace {

constexpr const char* kBash = R"(# barnabas completion bash: to be sourced, or kept as
# ~/.local/share/bash-completion/completions/barnabas
_barnabas() {
  mapfile -t COMPREPLY < <("${COMP_WORDS[0]}" __complete --shell=bash \
    "${COMP_LINE:0:COMP_POINT}" "${2-${COMP_WORDS[COMP_CWORD]}}" 2>/dev/null)
  [[ ${#COMPREPLY[@]} -eq 1 && ${COMPREPLY[0]} == *= ]] && compopt -o nospace
  return 0
}
complete -F _barnabas barnabas
)";

constexpr const char* kZsh = R"(#compdef barnabas
# barnabas completion zsh: to be kept as _barnabas in a directory of $fpath, or sourced.
_barnabas() {
  local -a found
  found=("${(@f)$("${words[1]}" __complete --shell=zsh "${(j: :)words[1,CURRENT]}" 2>/dev/null)}")
  found=(${found:#})
  (( ${#found} )) || return 1
  if (( ${#found} == 1 )) && [[ ${found[1]} == *= ]]; then
    compadd -S '' -- "${found[@]}"
  else
    compadd -- "${found[@]}"
  fi
}
if [[ ${funcstack[1]} == _barnabas ]]; then _barnabas "$@"; else compdef _barnabas barnabas; fi
)";

constexpr const char* kFish = R"(# barnabas completion fish: to be kept as
# ~/.config/fish/completions/barnabas.fish
function __barnabas_complete
  set -l words (commandline -opc)
  $words[1] __complete --shell=fish (commandline -cp | string collect) 2>/dev/null
end
complete -c barnabas -f -a '(__barnabas_complete)'
)";

std::vector<std::string> names_of(absl::Span<const ConfigKey> keys) {
  std::vector<std::string> out;
  for (const ConfigKey& key : keys) out.emplace_back(key.name);
  return out;
}

std::vector<std::string> topics(AdminClient& client) {
  std::vector<std::string> out;
  const auto answer = client.describe_topics({}, /*partitions=*/false, "complete");
  if (!answer) return out;
  for (const proto::TopicView& topic : answer.value().topics()) {
    if (!topic.internal()) out.push_back(topic.name());
  }
  return out;
}

std::vector<std::string> nodes(AdminClient& client) {
  std::vector<std::string> out;
  const auto answer = client.describe_cluster("complete");
  if (!answer) return out;
  for (const proto::BrokerView& broker : answer.value().brokers()) {
    out.push_back(std::to_string(broker.id()));
  }
  return out;
}

std::vector<std::string> controllers(AdminClient& client) {
  std::vector<std::string> out;
  const auto quorum = client::describe_quorum(client);
  if (!quorum) return out;
  for (const auto* members :
       {&quorum.value().voters(), &quorum.value().learners(), &quorum.value().observers()}) {
    for (const proto::VoterView& member : *members) out.push_back(std::to_string(member.id()));
  }
  std::sort(out.begin(), out.end());
  out.erase(std::unique(out.begin(), out.end()), out.end());
  return out;
}

std::vector<std::string> mirror_names(AdminClient& client) {
  std::vector<std::string> out;
  const auto mirrors = client::describe_mirrors(client, "", client::MirrorDetail::kSummary);
  if (!mirrors) return out;
  for (const proto::MirrorView& mirror : mirrors.value()) out.push_back(mirror.name());
  return out;
}

std::vector<std::string> groups(ClusterPort& brokers) {
  std::vector<std::string> out;
  const auto listed = brokers.list_groups();
  if (!listed) return out;
  for (const GroupListing& group : listed.value()) out.push_back(group.id);
  return out;
}

std::vector<std::string> subjects(const Context& context, const std::string& begun) {
  auto registry = open_registry(context, "");
  if (!registry) return {};
  auto listed = client::list_subjects(registry.value(), client::Deleted::kHide);
  if (!listed) return {};
  std::erase_if(listed.value(), [&](const std::string& name) {
    return !name.starts_with(begun) || name.starts_with('-');
  });
  return std::move(listed.value());
}

std::vector<std::string> names(AdminClient& client, ClusterPort& brokers, Completion::Names kind) {
  switch (kind) {
    case Completion::Names::kTopics:
      return topics(client);
    case Completion::Names::kGroups:
      return groups(brokers);
    case Completion::Names::kMirrors:
      return mirror_names(client);
    case Completion::Names::kNodes:
      return nodes(client);
    case Completion::Names::kControllers:
      return controllers(client);
    case Completion::Names::kTopicKeys:
      return names_of(metadata::topic_keys());
    case Completion::Names::kGroupKeys:
      return names_of(metadata::group_keys());
    case Completion::Names::kBrokerKeys:
      return names_of(metadata::broker_keys());
    case Completion::Names::kAllKeys:
      return client::all_keys();
    case Completion::Names::kErrors: {
      std::vector<std::string> out = client::all_keys();
      for (const client::ErrorAdvice& advice : client::all_error_advice()) {
        out.emplace_back(kafka::error_name(advice.code));
      }
      return out;
    }
    default:
      return {};
  }
}

// The scripts call `__complete --shell=SHELL LINE [REPLACED]`, with the command line as typed.
CompletionRequest parse_request(const std::vector<std::string>& words) {
  CompletionRequest request;
  if (words.size() < 3 || !words[1].starts_with("--shell=")) return request;
  request.shell = words[1].substr(words[1].find('=') + 1);
  request.line = split_shell_line(words[2]);
  if (words.size() > 3) request.replaced = words[3];
  request.wanted =
      completion_of(kCommands, {request.line.words.begin() + 1, request.line.words.end()});
  return request;
}

// The line to print for a word that starts with the unfinished one; nothing if it is not safe.
std::optional<std::string> candidate(const CompletionRequest& request, const std::string& word) {
  if (word.empty() || !is_safe_text(word)) return std::nullopt;
  // zsh and fish quote a candidate when they insert it. bash inserts it as it is.
  if (request.shell != "bash") return word;
  const auto rest = quote_continuation(request.line, word.substr(request.wanted.begun.size()));
  if (!rest.has_value()) return std::nullopt;
  return request.replaced + *rest;
}

}  // namespace

int complete(AdminClient& client, ClusterPort& brokers, const Output& output,
             const CompletionRequest& request) {
  const Completion& wanted = request.wanted;
  std::vector<std::string> words = wanted.words;
  for (std::string& name : names(client, brokers, wanted.names)) {
    // A name such as "--execute" would be taken for a flag.
    if (name.starts_with(wanted.begun) && !name.starts_with('-'))
      words.push_back(name + wanted.behind);
  }
  std::sort(words.begin(), words.end());
  for (const std::string& word : words) {
    if (const auto line = candidate(request, word)) output.out << *line << '\n';
  }
  return 0;
}

void define_completion(Command& command) {
  auto& shell = command.store<std::string>();
  command.option("shell", shell, "Target shell").required().one_of({"bash", "zsh", "fish"});
  command.run = [&](const Context& context) {
    context.output.out << (shell == "zsh" ? kZsh : shell == "fish" ? kFish : kBash);
    return 0;
  };
}

void define_complete(Command& command) {
  auto& request = command.store<CompletionRequest>();
  command.default_timeout = kCompletionTime;
  command.broker_timeout = kCompletionTime;
  command.reports_progress = true;  // stderr must stay silent
  command.validate([&](const Input& input) -> Result<void> {
    request = parse_request(input.words);
    return {};
  });
  command.run = [&](const Context& context) {
    if (request.wanted.names == Completion::Names::kSubjects) {
      request.wanted.words = subjects(context, request.wanted.begun);
    }
    return complete(context.client, context.brokers, context.output, request);
  };
}

}  // namespace barnabas::cli
