#include "cli/kafka_tools/node/server_mark.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>
#include <absl/strings/strip.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <filesystem>
#include <utility>

namespace barnabas::cli::kafka_tools {
namespace {

constexpr char kMarkName[] = "kafka-server-start ";

// The kernel adds a suffix to the name of an anonymous file, and of a replaced executable.
std::string link_target(const std::filesystem::path& link) {
  std::error_code error;
  const std::string target = std::filesystem::read_symlink(link, error).string();
  return std::string(absl::StripSuffix(target, " (deleted)"));
}

bool read_mark(const std::filesystem::path& process, MarkedServer& server) {
  std::error_code error;
  for (std::filesystem::directory_iterator file(process / "fd", error), end; !error && file != end;
       file.increment(error)) {
    const std::string target = link_target(file->path());
    absl::string_view mark = target;
    if (!absl::ConsumePrefix(&mark, absl::StrCat("/memfd:", kMarkName))) continue;
    const std::pair<std::string, std::string> fields = absl::StrSplit(mark, ' ');
    server.node = fields.first;
    server.roles = fields.second;
    return true;
  }
  return false;
}

}  // namespace

Fd mark_as_server(int32_t node, const std::string& roles) {
  return Fd(memfd_create(absl::StrCat(kMarkName, node, " ", roles).c_str(), MFD_CLOEXEC));
}

std::vector<MarkedServer> find_marked_servers() {
  const std::string executable = link_target("/proc/self/exe");
  std::vector<MarkedServer> servers;
  std::error_code error;
  for (std::filesystem::directory_iterator process("/proc", error), end; !error && process != end;
       process.increment(error)) {
    MarkedServer server;
    if (!absl::SimpleAtoi(process->path().filename().string(), &server.pid)) continue;
    // Opened before the checks: if the pid is reused in between, a signal reaches no process.
    server.handle = Fd(static_cast<int>(syscall(SYS_pidfd_open, server.pid, 0)));
    if (server.handle.ok() && link_target(process->path() / "exe") == executable &&
        read_mark(process->path(), server)) {
      servers.push_back(std::move(server));
    }
  }
  return servers;
}

}  // namespace barnabas::cli::kafka_tools
