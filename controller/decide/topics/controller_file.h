// Publishes the topic defaults in the active controller's file (metadata/default_layers.h).

#pragma once

#include <string>
#include <vector>

#include "controller/decide/rules/decided.h"
#include "metadata/image.h"

namespace barnabas::controller {

struct ControllerFileChange {
  proto::Decision decision;           // empty if the image is up to date
  std::vector<std::string> warnings;  // one for each line that has no effect
};

// `lines` says where each key of `file` is set; it may be incomplete.
ControllerFileChange decide_controller_file(const metadata::Image& image,
                                            const metadata::ConfigMap& file,
                                            const metadata::ConfigMap& lines, const Limits& limits);

}  // namespace barnabas::controller
