#include "cli/server/first_run.h"

#include <absl/strings/str_cat.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <vector>

#include "common/transport.h"
#include "common/version.h"

namespace barnabas::cli::server {
namespace {

client::Result<void> check_permission_to_write(const std::string& directory) {
  std::error_code error;
  std::filesystem::path existing = std::filesystem::absolute(directory, error);
  struct stat facts{};
  while (stat(existing.c_str(), &facts) != 0) {
    if (!existing.has_relative_path()) return {};
    existing = existing.parent_path();
  }
  if (!S_ISDIR(facts.st_mode) || access(existing.c_str(), W_OK | X_OK) == 0 || errno != EACCES) {
    return {};
  }
  const bool is_of_another_user = facts.st_uid != 0 && facts.st_uid != getuid();
  return client::Problem{
      client::ExitCode::kFailed, "use the data directory",
      absl::StrCat("user ", getuid(), " cannot write to ", existing.string(),
                   ", whose owner is user ", facts.st_uid, ": Permission denied"),
      "another user created the directory or the volume; nothing was changed",
      absl::StrCat(
          is_of_another_user ? absl::StrCat("run the node as user ", facts.st_uid, ", or ") : "",
          "as root: mkdir -p ", directory, " && chown -R ", getuid(), " ", directory,
          "   (for a container, use the volume's path on the host)")};
}

}  // namespace

client::Result<void> check_directory_permissions(const NodeLayout& layout) {
  if (layout.broker_directories.size() == 1) {
    TRY(check_permission_to_write(layout.broker_directories[0]));
  }
  if (!layout.is_controller) return {};
  return check_permission_to_write(layout.controller_directory);
}

std::string published_port_advice(const NodeLayout& layout) {
  std::vector<Listener> listeners = layout.broker_listeners;
  const auto is_on_loopback = [](const Listener& one) {
    return is_loopback_address(one.endpoint.host);
  };
  if (listeners.empty() || !std::ranges::all_of(listeners, is_on_loopback)) return "";
  const std::string problem =
      "this broker listens only on its container's loopback, so a published port does not reach "
      "it. ";
  if (layout.has_default_listener) {
    return absl::StrCat(problem,
                        "To allow clients without TLS or a password, run: docker run -p "
                        "127.0.0.1:9092:9092 -e KAFKA_ALLOW_INSECURE_LISTENER=true barnabas:",
                        kVersion);
  }
  for (Listener& listener : listeners) listener.endpoint.host.clear();
  return absl::StrCat(problem, "Leave the host out of listeners, as in ",
                      format_listeners(listeners),
                      ". A listener without TLS then needs allow.insecure.listener=true");
}

std::string remedy_for_settings(std::string_view errors, bool is_in_container) {
  if (is_in_container && errors.find("allow.insecure.listener=true") != std::string_view::npos) {
    return "to allow clients without TLS or a password, add -e KAFKA_ALLOW_INSECURE_LISTENER=true "
           "to docker run, before the image's name";
  }
  return "correct it in the file or the environment, or add --override KEY=VALUE";
}

}  // namespace barnabas::cli::server
