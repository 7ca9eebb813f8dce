// The checks of a change to a group's settings that depend on the image.

#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "controller/decide/rules/decided.h"

namespace barnabas::controller {

Failure check_group_resource(const std::string& group);

// Checks the groups of one request.
class GroupConfigChecker {
 public:
  explicit GroupConfigChecker(const metadata::Image& image) : image_(image) {}

  // `values` are all of the group's settings after the change.
  Failure admit(const std::string& group, const metadata::ConfigMap& values);

 private:
  const metadata::Image& image_;
  std::optional<metadata::ConfigMap> defaults_;  // read for the first group
  size_t configured_groups_ = 0;
};

}  // namespace barnabas::controller
