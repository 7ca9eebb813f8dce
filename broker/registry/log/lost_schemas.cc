#include "broker/registry/log/lost_schemas.h"

#include <absl/strings/str_cat.h>

#include "broker/registry/state/names.h"

namespace barnabas::registry {

void LostSchemas::suspect(const Store& before) {
  for (const auto& [context, state] : before.contexts()) {
    for (const auto& [id, versions] : state.ids) {
      const Version& first = **versions.begin();
      lost_.insert({{context, id}, {first.subject, first.definition.text}});
    }
  }
}

void LostSchemas::check(const Store& now) {
  std::erase_if(lost_, [&](const auto& entry) {
    const VersionSet& versions = now.with_id(entry.first.first, entry.first.second);
    return !versions.empty() && *(*versions.begin())->definition.text == *entry.second.text;
  });
}

std::string LostSchemas::describe() const {
  if (lost_.empty()) return "";
  const auto& [key, first] = *lost_.begin();
  return absl::StrCat("_schemas was deleted or truncated, and has lost ", lost_.size(),
                      " of its ids, such as ", key.second, " of subject ", quote(first.subject));
}

}  // namespace barnabas::registry
