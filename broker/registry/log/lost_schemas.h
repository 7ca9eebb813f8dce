// The ids that a broker knew before _schemas was deleted or truncated, until they resolve again.

#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>

#include "broker/registry/state/store.h"

namespace barnabas::registry {

class LostSchemas {
 public:
  void suspect(const Store& before);
  // Forgets the ids that have their old text in `now`.
  void check(const Store& now);
  // Empty if none is lost.
  std::string describe() const;

 private:
  struct Lost {
    std::string subject;
    std::shared_ptr<const std::string> text;
  };
  std::map<std::pair<std::string, int32_t>, Lost> lost_;  // by context and id
};

}  // namespace barnabas::registry
