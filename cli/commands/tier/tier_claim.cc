// barnabas tier claim.

#include <optional>
#include <string>

#include "cli/commands/table.h"
#include "cli/commands/tier/store_access.h"
#include "cli/framework/confirm.h"
#include "cli/output/json_text.h"
#include "metadata/tiered_store.h"
#include "storage/remote/owned_store.h"

namespace barnabas::cli {
namespace {

struct TierClaimOptions {
  bool yes = false;
};

int tier_claim(const Context& context, tier::Store& store, const TierClaimOptions& options) {
  const Output& output = context.output;
  ASSIGN_OR_FAIL(output, const auto cluster,
                 context.client.describe_cluster("ask for the cluster's owner ID"));
  const std::optional<Uuid> owner = metadata::owner_of_tier_key(cluster.tier_owner());
  const auto finish = [&](bool claimed, const std::string& text) {
    if (output.data()) {
      output.print_data(
          Json{{"owner", owner.has_value() ? owner->text() : ""}, {"claimed", claimed}});
    } else {
      output.note(text);
    }
    return 0;
  };
  if (!owner.has_value()) {
    return finish(false, "nothing is uploaded yet, so the brokers claim their store themselves");
  }
  const absl::Status checked = store.check(*owner);
  if (checked.ok()) return finish(false, store.url() + " already has the cluster's marker");
  if (!storage::OwnedStore::lacks_marker(checked)) {
    return output.fail(store_problem(store, checked));
  }
  output.note(store.url() +
              " lacks the cluster's marker. With a new one, the brokers treat every object that is "
              "not there as lost, and upload the records that they still have. Do not continue if "
              "the URL is wrong, or a file system is not mounted");
  if (!options.yes) TRY_OR_FAIL(output, confirm(output, "claim the object store"));
  if (const absl::Status claimed = store.claim(*owner); !claimed.ok()) {
    return output.fail({ExitCode::kFailed, "write to the object store " + store.url(),
                        std::string(claimed.message()),
                        "the store is down or full, or the credentials may not write and delete",
                        "fix the error, and run the command again"});
  }
  return finish(true, "the marker is written; barnabas tier status shows what cannot be rebuilt");
}

}  // namespace

void define_tier_claim(Command& command) {
  auto& options = command.store<TierClaimOptions>();
  command.option("-y,--yes", options.yes, "Do not ask for confirmation");
  run_with_store(command, [&](const Context& context, tier::Store& store) {
    return tier_claim(context, store, options);
  });
}

}  // namespace barnabas::cli
