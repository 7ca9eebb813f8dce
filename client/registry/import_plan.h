// The requests that add an export to a registry, with the same ids and versions:
//
//   1. IMPORT mode for each subject that changes    4. configs
//   2. versions, each after its references          5. modes as exported, the widest scope last
//   3. soft deletions, in the reverse order
//
// The plan depends only on the export and on the registry's content. So after an interruption, a
// new plan has the remaining steps. Subjects and versions that are not in the export stay.

#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/registry/archive.h"

namespace barnabas::client {

struct ImportStep {
  enum class Kind { kOpen, kAdd, kDelete, kConfig, kMode };

  Kind kind;
  std::string scope;
  const SchemaVersion* version = nullptr;  // kAdd and kDelete; it points into the export
  ScopeSettings settings = {};             // kConfig and kMode
  bool is_unchecked = false;               // kAdd: the version does not parse
};

struct ImportPlan {
  std::vector<ImportStep> steps;
  std::vector<std::string> conflicts;  // with any, no step may run
};

// A live version that does not parse is a conflict, unless `takes_unreadable`. A soft-deleted one
// is not: deletions can leave it without its references.
ImportPlan plan_import(const RegistryArchive& wanted, const RegistryArchive& present,
                       bool takes_unreadable = false);
Result<void> run_import_step(RegistryClient& registry, const ImportStep& step);

}  // namespace barnabas::client
