// barnabas quorum backup.

#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <system_error>

#include "cli/commands/recovery/summary.h"
#include "cli/commands/table.h"
#include "storage/disk/posix_disk.h"

namespace barnabas::cli {
namespace {

constexpr char kBackUp[] = "back up the metadata";
constexpr int kMaxBackupAttempts = 3;

Result<std::string> download_backup(AdminClient& client) {
  std::string bytes;
  proto::AdminRequest request;
  proto::BackupMetadataRequest& next = *request.mutable_backup_metadata();
  for (int attempt = 1;;) {
    const auto answer = client.call(request, kBackUp);
    if (answer) {
      const proto::BackupMetadataAnswer& page = answer.value().backup_metadata();
      bytes += page.data();
      if (page.next_page_token().empty()) return bytes;
      next.set_page_token(page.next_page_token());
      continue;
    }
    // A controller that refuses a later page has lost this backup, for example in a failover.
    const bool lost = !next.page_token().empty() && answer.error().error_code != ErrorCode::kNone;
    if (!lost || attempt++ == kMaxBackupAttempts) return answer.error();
    bytes.clear();
    next.clear_page_token();
  }
}

bool is_other_file(const std::string& path) {
  std::error_code error;
  if (!std::filesystem::exists(path, error)) return false;
  if (!std::filesystem::is_regular_file(path, error)) return true;
  std::ifstream in(path, std::ios::binary);
  std::string start(controller::kBackupMagic.size(), '\0');
  in.read(start.data(), std::ssize(start));
  return std::filesystem::file_size(path, error) > 0 && start != controller::kBackupMagic;
}

// Only the owner may read the file: it holds the SCRAM credentials.
absl::Status write_private_file(const std::string& path, const std::string& bytes) {
  storage::PosixDisk disk;
  const mode_t before = umask(S_IRWXG | S_IRWXO);
  disk.unlink(path + ".tmp").IgnoreError();  // an existing one would keep its mode
  absl::Status status = storage::replace_file(disk, path, bytes);
  umask(before);
  return status;
}

int quorum_backup(const Context& context, const std::string& path) {
  const Output& output = context.output;
  const bool to_stdout = path == "-";
  if (to_stdout ? output.width > 0 : is_other_file(path)) {
    return output.fail({ExitCode::kExists, kBackUp,
                        to_stdout ? "stdout is a terminal" : path + " exists and is not a backup",
                        "only an earlier backup is replaced", "give another file name"});
  }
  ASSIGN_OR_FAIL(output, const std::string bytes, download_backup(context.client));
  const absl::StatusOr<controller::Backup> backup = controller::decode_backup(bytes);
  if (!backup.ok()) {
    return output.fail({ExitCode::kFailed, kBackUp, std::string(backup.status().message()),
                        "the controller runs another release than this command",
                        "barnabas upgrade status"});
  }
  absl::Status written;
  if (!to_stdout) {
    written = write_private_file(path, bytes);
  } else if (!(output.out << bytes << std::flush)) {
    written = absl::UnavailableError("stdout cannot be written");
  }
  if (!written.ok()) {
    return output.fail({ExitCode::kFailed, kBackUp, std::string(written.message()),
                        "the directory is missing, read-only or full", "give another file name"});
  }
  if (to_stdout) return 0;
  Json summary = summary_json(*backup);
  summary["file"] = path;
  summary["bytes"] = bytes.size();
  return output.succeed(summary, "wrote " + escape_text(path) + ": " + summary_text(*backup));
}

}  // namespace

void define_quorum_backup(Command& command) {
  auto& path = command.store<std::string>();
  command.option("file", path, "File to write, or - for stdout").required();
  command.run = [&](const Context& context) { return quorum_backup(context, path); };
}

}  // namespace barnabas::cli
