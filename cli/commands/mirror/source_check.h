// Checks a mirror's source from this process, before the mirror exists.

#pragma once

#include <string>
#include <vector>

#include "cli/commands/mirror/mirror_check.h"
#include "cli/framework/client_names.h"
#include "metadata/mirrors.h"

namespace barnabas::cli {

// How to reach the source, from the file `source_config` alone: the credentials for this cluster
// must not go there. Refuses the files that brokers refuse.
Result<ConnectionSettings> source_connection(const std::string& bootstrap,
                                             const std::string& source_config,
                                             const std::string& tried);

struct SourceFacts {
  std::string cluster_id;  // empty: the source has none
  int64_t topics = 0;
  int64_t partitions = 0;
  int64_t records = 0;  // counted in offsets
  int64_t bytes = -1;   // of one replica of each partition; -1: not known
  int64_t groups = 0;
  std::vector<std::string> denied;  // access that the mirror needs and its user lacks
  verify::Report report;
};

// `mirror.link` has passed check_mirror().
Result<SourceFacts> check_source(const Context& context, const verify::MirrorFacts& mirror);

}  // namespace barnabas::cli
