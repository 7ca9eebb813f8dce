#include "cli/commands/doctor/doctor_mirrors.h"

#include <absl/strings/str_cat.h>

#include "client/operations/mirrors.h"

namespace barnabas::cli {

std::vector<Advice> advise_mirrors(AdminClient& client) {
  // Other steps report controllers that do not respond, and the mirrors' conditions.
  const auto mirrors = client::describe_mirrors(client, "", client::MirrorDetail::kSummary);
  if (!mirrors) return {};
  std::vector<Advice> out;
  for (const proto::MirrorView& mirror : mirrors.value()) {
    const std::string subject = "mirror " + mirror.name();
    const std::string verify = "barnabas mirror verify " + mirror.name();
    if (mirror.state() == "paused") {
      out.push_back({subject + " is paused", "its copy falls behind, and its lag is not known",
                     absl::StrCat(verify, ", or barnabas mirror resume ", mirror.name())});
    }
    if (mirror.state() != "running" || !mirror.discovered() || client::has_problems(mirror))
      continue;
    // Without a pattern or a login, the source shows every group.
    const proto::MirrorSettings& settings = mirror.settings();
    const bool may_miss_groups = settings.groups() != "^$" &&
                                 (!settings.groups().empty() || !settings.source_config().empty());
    if (mirror.mirrored_topics() + mirror.promoted_topics() == 0) {
      out.push_back({subject + " copies no topic",
                     "--topics matches none, or the source hides them from the mirror's user",
                     verify});
    } else if (may_miss_groups && mirror.mirrored_topics() > 0 &&
               mirror.copied_groups() + mirror.local_groups() == 0) {
      out.push_back({subject + " copies no group offsets",
                     "--groups matches none, or the source hides them from the mirror's user",
                     verify});
    }
  }
  return out;
}

}  // namespace barnabas::cli
