// barnabas quorum recover.

#include <absl/strings/str_cat.h>
#include <sys/stat.h>
#include <unistd.h>

#include <memory>
#include <vector>

#include "cli/commands/recovery/summary.h"
#include "cli/commands/table.h"
#include "cli/framework/confirm.h"
#include "cli/output/json_text.h"
#include "cli/output/record_layout.h"
#include "cli/server/plan.h"
#include "client/admin_grpc.h"
#include "common/config/providers.h"
#include "common/process/process.h"
#include "common/status.h"
#include "controller/recovery/restore.h"
#include "controller/server/config.h"
#include "metadata/baseline.h"
#include "storage/disk/posix_disk.h"

namespace barnabas::cli {
namespace {

constexpr char kRecover[] = "recover the quorum";

struct RecoverOptions {
  std::string config;
  std::string from;
  int64_t above = 0;
  bool dry_run = false;
  bool yes = false;
};

struct RecoverySource {
  controller::Backup metadata;
  std::vector<std::string> risks;
};

Problem recover_problem(const absl::Status& status, std::string cause, std::string next) {
  return {absl::IsNotFound(status) ? ExitCode::kNotFound : ExitCode::kPrecondition, kRecover,
          std::string(status.message()), std::move(cause), std::move(next)};
}

absl::StatusOr<controller::ControllerConfig> read_controller_config(const std::string& file) {
  std::vector<std::string> remarks;
  const absl::StatusOr<Properties> properties = load_settings(file, environment(), remarks);
  RETURN_IF_ERROR(properties.status());
  absl::StatusOr<controller::ControllerConfig> config = controller::parse_config(*properties);
  if (config.ok()) return config;
  // It may be a file for barnabas start.
  server::ServerPlan plan =
      server::plan_server(server::read_node_settings({.file = file, .environment = environment()}));
  if (properties->entries().empty() || !plan.controller.has_value()) return config;
  RETURN_IF_ERROR(first_errors(plan.findings));
  return *std::move(plan.controller);
}

Result<RecoverySource> read_source(storage::Disk& disk, const std::string& directory,
                                   const std::string& backup_file, WallTime now) {
  absl::StatusOr<controller::Survivor> survivor = controller::read_survivor(disk, directory, now);
  if (backup_file.empty()) {
    if (!survivor.ok()) {
      return recover_problem(survivor.status(), "this controller's metadata is lost or unreadable",
                             "run this on another controller, or add --from BACKUP");
    }
    RecoverySource source{std::move(survivor->metadata),
                          {"Changes that only the other controllers had are lost. Compare term and "
                           "index on all surviving controllers, and recover the highest."}};
    if (!survivor->complete) {
      source.risks.emplace_back("The Raft log is damaged or torn; its newest entries may be lost.");
    }
    return source;
  }
  const absl::StatusOr<std::string> bytes = storage::read_file(disk, backup_file);
  absl::StatusOr<controller::Backup> backup =
      bytes.ok() ? controller::decode_backup(*bytes) : bytes.status();
  if (!backup.ok()) {
    return recover_problem(backup.status(), "--from must name an intact backup",
                           "use another copy, or an earlier backup");
  }
  RecoverySource source{*std::move(backup), {}};
  const controller::Backup& read = source.metadata;
  source.risks.push_back(absl::StrCat(
      "Metadata changes after ", date_text(read.time.time_since_epoch().count()), " are lost."));
  if (survivor.ok() && survivor->metadata.cluster_id != read.cluster_id) {
    source.risks.push_back(absl::StrCat("The directory belongs to another cluster, ",
                                        survivor->metadata.cluster_id, ", and is replaced."));
  } else if (survivor.ok() && survivor->metadata.image.index() > read.image.index()) {
    source.risks.push_back(absl::StrCat("The directory has newer metadata, at index ",
                                        survivor->metadata.image.index().value(),
                                        ". Omit --from to use it."));
  }
  return source;
}

void add_general_risks(RecoverySource& source) {
  source.risks.emplace_back(
      "Configs, ACLs, users and quotas return to this state, and revoked access is granted again. "
      "Settings that govern deletion take the newest values that a returning broker knows.");
  source.risks.emplace_back(
      "Deleted topics return, empty. Newer topics keep their records but lose most configs. Moves "
      "and decommissions are cancelled.");
  source.risks.emplace_back(
      "Each partition resumes from its newest log. Records can be lost if a broker does not "
      "return.");
  if (!metadata::is_migrated(source.metadata.image)) {
    source.risks.push_back(absl::StrCat("metadata.version is raised to ",
                                        metadata::kOldestMetadataVersion,
                                        ", so every node needs this release."));
  }
}

// A second quorum beside the recovered one would split the cluster.
Result<void> check_controllers_stopped(const Context& context,
                                       const controller::ControllerConfig& config) {
  client::ConnectionSettings settings = context.common.connection;
  settings.controllers.clear();
  settings.controllers_are_guessed = false;
  for (const auto& [id, endpoint] : config.voters) {
    settings.controllers.push_back(to_string(endpoint));
  }
  AdminClient voters = client::connect_controllers(settings, context.common.timeout);
  proto::AdminRequest request;
  request.mutable_describe_quorum();
  for (const std::string& endpoint : settings.controllers) {
    const auto answer = voters.call_any(request, kRecover, endpoint);
    if (!answer || answer.value().describe_quorum().cluster_id().empty()) continue;
    const bool has_leader = answer.value().describe_quorum().leader() >= 0;
    return Problem{ExitCode::kPrecondition, kRecover,
                   absl::StrCat("the controller at ", endpoint, " is running"),
                   has_leader ? "it knows a leader, so the quorum may need no recovery"
                              : "it could form a second quorum beside the recovered one",
                   "barnabas quorum status; to recover, stop all controllers first"};
  }
  return {};
}

absl::StatusOr<std::unique_ptr<storage::Lock>> lock_directory(storage::Disk& disk,
                                                              const std::string& directory) {
  RETURN_IF_ERROR(disk.make_directories(directory));
  struct stat about = {};
  if (stat(directory.c_str(), &about) == 0 && geteuid() == 0 && about.st_uid != 0) {
    return absl::PermissionDeniedError(absl::StrCat(directory, " belongs to user ", about.st_uid,
                                                    ", who could not write files made by root"));
  }
  return disk.lock(directory + "/.lock");
}

void print_source(std::ostream& to, const RecoverySource& source) {
  to << summary_text(source.metadata) << "\nwhat may be lost:\n";
  for (const std::string& risk : source.risks) to << "  - " << escape_text(risk) << '\n';
}

void print_outcome(const Output& output, const RecoverySource& source, ControllerId node,
                   const std::string& archive) {
  if (output.data()) {
    Json summary = summary_json(source.metadata);
    summary["risks"] = source.risks;
    summary["recovered"] = !archive.empty();
    summary["previous_files"] = archive;
    output.print_data(summary);
  } else if (!archive.empty() && !output.quiet) {
    output.out << "controller " << node << " is now the only voter; its previous files are in "
               << escape_text(archive) << "\nnext:\n"
               << "  1. Empty the directories of all other controllers.\n"
               << "  2. Start this controller, and restart every broker.\n"
               << "  3. barnabas quorum resume\n"
               << "  4. Start each other controller, and barnabas quorum add ID\n";
  }
}

int quorum_recover(const Context& context, const RecoverOptions& options) {
  const Output& output = context.output;
  const auto config = read_controller_config(options.config);
  storage::PosixDisk disk;
  const absl::Status target = config.ok()
                                  ? controller::check_target(disk, config->directory, config->node)
                                  : config.status();
  if (!target.ok()) {
    return output.fail(recover_problem(target, "-c must name this controller's file",
                                       "barnabas config check FILE"));
  }
  std::unique_ptr<storage::Lock> lock;
  if (!options.dry_run) {
    if (const auto stopped = check_controllers_stopped(context, *config); !stopped) {
      return output.fail(stopped.error());
    }
    auto locked = lock_directory(disk, config->directory);
    if (!locked.ok()) {
      return output.fail(recover_problem(locked.status(),
                                         "the controller is running, or this is the wrong user",
                                         "stop it, and run this as the user that runs it"));
    }
    lock = *std::move(locked);
  }
  const WallTime now = system_clock().wall();
  ASSIGN_OR_FAIL(output, RecoverySource source,
                 read_source(disk, config->directory, options.from, now));
  add_general_risks(source);
  const bool asks = !options.dry_run && !options.yes;
  if (asks || (!output.data() && !output.quiet)) {
    print_source(output.data() ? output.err : output.out, source);
  }
  if (options.dry_run) {
    print_outcome(output, source, config->node, "");
    return 0;
  }
  if (asks) {
    Output prompt = output;
    prompt.name_cluster = [&] { return "cluster " + source.metadata.cluster_id; };
    TRY_OR_FAIL(output, confirm(prompt, kRecover));
  }
  const absl::StatusOr<std::string> archive = controller::install_recovery(
      disk, config->directory, config->node, source.metadata, now, *system_random(), options.above);
  if (!archive.ok()) {
    return output.fail(
        {ExitCode::kFailed, kRecover, std::string(archive.status().message()),
         "the disk is full or failing; no file was deleted",
         "repeat with --from and the directory's before-recovery.*/metadata.backup"});
  }
  print_outcome(output, source, config->node, *archive);
  return 0;
}

}  // namespace

void define_quorum_recover(Command& command) {
  auto& options = command.store<RecoverOptions>();
  command.option("-c,--config-file", options.config,
                 "Properties file of the stopped controller (default: KAFKA_* variables)");
  command.option("--from", options.from, "Backup to restore (default: the controller's own files)");
  command.option("--above", options.above, "Raft index to exceed, if quorum resume asks for one")
      .range(int64_t{0}, controller::kMaxLostIndex);
  command.option("--dry-run", options.dry_run, "Show what may be lost, and change nothing");
  command.option("-y,--yes", options.yes, "Do not ask for confirmation");
  command.reports_progress = true;
  command.run = [&](const Context& context) { return quorum_recover(context, options); };
}

}  // namespace barnabas::cli
