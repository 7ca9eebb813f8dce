#include "cli/commands/mirror/mirror_options.h"

#include <absl/strings/match.h>

#include <algorithm>
#include <filesystem>

namespace barnabas::cli {

const std::string& mirror_name_option(Command& command) {
  auto& name = command.store<std::string>();
  command.option("mirror", name, "Mirror name").required();
  command.validate([&](const Input&) -> Result<void> {
    if (!name.empty()) return {};
    return usage_problem("the mirror's name is empty", "this subcommand takes one mirror",
                         "barnabas mirror list");
  });
  return name;
}

std::string absolute_source_config(const std::string& path) {
  std::error_code error;
  const std::filesystem::path absolute = std::filesystem::absolute(path, error);
  return path.empty() || error ? path : absolute.lexically_normal().string();
}

void print_mirror_warnings(const Output& output, const std::vector<std::string>& warnings) {
  for (const std::string& warning : warnings) output.note("warning: " + escape_text(warning));
}

std::optional<proto::MirrorView> await_mirror(
    const Context& context, const std::string& name, MirrorDetail detail, Milliseconds limit,
    absl::FunctionRef<bool(const proto::MirrorView&)> is_ready) {
  const Milliseconds deadline = context.patience.now() + limit;
  for (;;) {
    auto mirrors = client::describe_mirrors(context.client, name, detail, limit);
    if (!mirrors) return std::nullopt;
    proto::MirrorView& mirror = mirrors.value().front();
    if (is_ready(mirror) || context.patience.now() >= deadline) return std::move(mirror);
    context.patience.wait(kMirrorPollInterval);
  }
}

std::vector<std::string> first_mirror_reports(const Context& context, const std::string& name) {
  const auto has_reports = [](const proto::MirrorView& view) {
    return view.discovered() || !view.problems().empty();
  };
  // The first copied offset creates __consumer_offsets, whose coordinators then load.
  const auto has_settled = [&](const proto::MirrorView& view) {
    const auto passes = [](const std::string& problem) {
      return absl::StrContains(problem, "no coordinator in this cluster yet") ||
             absl::StrContains(problem, "this cluster responds COORDINATOR_") ||
             absl::StrContains(problem, "this cluster responds NOT_COORDINATOR");
    };
    return has_reports(view) && std::ranges::none_of(view.problems(), passes);
  };
  const Milliseconds limit = std::min(context.common.timeout, Milliseconds(10'000));
  const auto mirror = await_mirror(context, name, MirrorDetail::kSummary, limit, has_settled);
  if (!mirror.has_value() || !has_reports(*mirror)) {
    return {"the brokers have not created all topics yet; see barnabas mirror status " + name};
  }
  std::vector<std::string> reports(mirror->problems().begin(), mirror->problems().end());
  reports.insert(reports.end(), mirror->warnings().begin(), mirror->warnings().end());
  return reports;
}

}  // namespace barnabas::cli
