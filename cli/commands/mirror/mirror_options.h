// The options and steps that the subcommands of `barnabas mirror` share.

#pragma once

#include <absl/functional/function_ref.h>

#include <string>
#include <vector>

#include "cli/framework/command.h"
#include "client/operations/mirrors.h"

namespace barnabas::cli {

using client::MirrorDetail;

inline constexpr Milliseconds kMirrorPollInterval{100};

// Declares the required name of an existing mirror.
const std::string& mirror_name_option(Command& command);
// Brokers do not share this process's working directory. An empty path stays empty.
std::string absolute_source_config(const std::string& path);
void print_mirror_warnings(const Output& output, const std::vector<std::string>& warnings);

// Polls until `is_ready` or for `limit`. Returns the last view, or nullopt if a request failed.
std::optional<proto::MirrorView> await_mirror(
    const Context& context, const std::string& name, MirrorDetail detail, Milliseconds limit,
    absl::FunctionRef<bool(const proto::MirrorView&)> is_ready);
// Waits briefly until the brokers have reached a new mirror's source. Returns what they report.
std::vector<std::string> first_mirror_reports(const Context& context, const std::string& name);

}  // namespace barnabas::cli
