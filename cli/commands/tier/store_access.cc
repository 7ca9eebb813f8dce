#include "cli/commands/tier/store_access.h"

#include <chrono>
#include <utility>

#include "broker/tier/open/opened_store.h"
#include "common/backoff.h"
#include "common/config/providers.h"
#include "common/process/process.h"
#include "common/status.h"

namespace barnabas::cli {
namespace {

// A call that fails for a passing reason, such as 503 SlowDown, is repeated within these limits.
constexpr int kMaxStoreAttempts = 8;
constexpr Milliseconds kStoreRetryLimit{30'000};
constexpr Backoff kStoreBackoff(Milliseconds(100), Milliseconds(2000));

struct StoreOptions {
  std::string broker_config;
  std::string url;
  std::string endpoint;
  std::string region;
};

absl::StatusOr<Properties> store_properties(const StoreOptions& options) {
  if (!options.broker_config.empty()) {
    std::vector<std::string> remarks;
    return load_settings(options.broker_config, environment(), remarks);
  }
  Properties out;
  out.set("remote.log.storage.system.enable", "true");
  out.set("remote.storage.url", options.url);
  if (!options.endpoint.empty()) out.set("remote.storage.s3.endpoint", options.endpoint);
  if (!options.region.empty()) out.set("remote.storage.s3.region", options.region);
  return out;
}

// Reads only the store's keys, so the rest of the file need not be valid on this machine.
absl::StatusOr<std::unique_ptr<tier::OpenedStore>> open_store(const StoreOptions& options,
                                                              Random& random) {
  ASSIGN_OR_RETURN(const Properties properties, store_properties(options));
  ConfigReader reader(properties);
  const broker::TierSettings settings = broker::read_tier_settings(reader);
  RETURN_IF_ERROR(first_errors(reader.findings()));
  if (!settings.enabled()) {
    return absl::InvalidArgumentError(
        options.broker_config +
        " does not set remote.log.storage.system.enable=true and remote.storage.url");
  }
  return tier::OpenedStore::open(settings, system_clock(), random);
}

}  // namespace

tier::Store::Attempts store_retries(const Patience& patience, Random& random) {
  return [&patience, &random](absl::FunctionRef<absl::Status()> call) {
    const Milliseconds deadline = patience.now() + kStoreRetryLimit;
    Backoff backoff = kStoreBackoff;
    for (int attempts = 1;; ++attempts) {
      absl::Status status = call();
      if (!absl::IsUnavailable(status) || attempts == kMaxStoreAttempts ||
          patience.now() >= deadline) {
        return status;
      }
      const Milliseconds half = std::chrono::duration_cast<Milliseconds>(backoff.next()) / 2;
      patience.wait(half + Milliseconds(random.below(static_cast<uint64_t>(half.count()))));
    }
  };
}

void run_with_store(Command& command, std::function<int(const Context&, tier::Store&)> run) {
  auto& options = command.store<StoreOptions>();
  command.option("--broker-config", options.broker_config,
                 "A broker's properties file, which names the object store");
  command
      .option("--url", options.url,
              "The object store: s3://BUCKET/PREFIX, with credentials from the environment, or "
              "file:///DIR")
      .excludes("--broker-config");
  command
      .option("--endpoint", options.endpoint,
              "With --url: the URL of an S3-compatible server, or 'environment' to follow the AWS "
              "variables")
      .excludes("--broker-config");
  command.option("--region", options.region, "With --url: the bucket's region")
      .excludes("--broker-config");
  command.validate([&](const Input&) -> Result<void> {
    if (!options.broker_config.empty() || !options.url.empty()) return {};
    return usage_problem("no object store is named", "this command reads the store itself",
                         "add --broker-config FILE, or --url s3://BUCKET/PREFIX");
  });
  command.reports_progress = true;
  command.run = [&options, run = std::move(run)](const Context& context) {
    const std::unique_ptr<Random> random = system_random();
    const auto opened = open_store(options, *random);
    if (!opened.ok()) {
      return context.output.fail({ExitCode::kUsage, "open the object store",
                                  std::string(opened.status().message()),
                                  "--broker-config or --url has a wrong path or value",
                                  "barnabas config explain remote.storage.url"});
    }
    for (const std::string& warning : (*opened)->warnings()) context.output.note(warning);
    // With a broker's file, the store is the one that this broker uses.
    if (options.broker_config.empty() && !(*opened)->objects().check_claimable().ok()) {
      return context.output.fail(
          usage_problem("--url without --endpoint",
                        "the AWS configuration names another endpoint than the usual one",
                        "add --endpoint environment, or --endpoint URL"));
    }
    tier::Store store((*opened)->objects(), system_clock(),
                      store_retries(context.patience, *random));
    store.excuse_markers_except("");
    return run(context, store);
  };
}

Problem store_problem(const tier::Store& store, const absl::Status& status) {
  Problem out{ExitCode::kFailed, "read the object store " + store.url(),
              std::string(status.message()), "this is not the store that the brokers use",
              "compare it with remote.storage.url in a broker's file"};
  if (absl::IsUnavailable(status)) {
    out.exit = ExitCode::kUnreachable;
    out.cause = "the store is down, or this machine cannot reach it";
    out.next = "run the command again";
  } else if (absl::IsUnauthenticated(status) || absl::IsPermissionDenied(status)) {
    out.exit = ExitCode::kUnauthorised;
    out.cause = "the credentials are missing or wrong, or may not list and read objects";
    out.next = "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or use --broker-config";
  }
  return out;
}

absl::StatusOr<std::vector<storage::ObjectEntry>> list_objects(tier::Store& store,
                                                               const std::string& folder) {
  std::vector<storage::ObjectEntry> out;
  RETURN_IF_ERROR(store.list(folder, [&](const std::vector<storage::ObjectEntry>& page) {
    out.insert(out.end(), page.begin(), page.end());
    return absl::OkStatus();
  }));
  return out;
}

absl::StatusOr<ObjectSizes> list_object_sizes(tier::Store& store, const std::string& folder) {
  ASSIGN_OR_RETURN(auto listing, list_objects(store, folder));
  ObjectSizes out;
  for (storage::ObjectEntry& entry : listing) out.emplace(std::move(entry.key), entry.size);
  return out;
}

}  // namespace barnabas::cli
