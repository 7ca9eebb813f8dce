// The parsed schemas that validation has needed lately. The registry's loop parses them, so that no
// thread holds the store's lock for long. Thread-safe.

#pragma once

#include <absl/status/statusor.h>

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <tuple>

#include "broker/registry/decide/loader.h"
#include "common/mutex.h"

namespace barnabas::registry {

class ParsedSchemas {
 public:
  // Of text, with references. When it is reached, all are dropped.
  static constexpr size_t kMaxBytes = size_t{8} << 20;

  // Call it with the store's lock held.
  std::optional<absl::StatusOr<Parsed>> find(const Version& version) const;
  // Call it on the loop that changes `store`.
  absl::StatusOr<Parsed> parse(const Store& store, const Version& version);

  // A text's address is unique while the key holds it. The GUID covers the references.
  using Key = std::tuple<std::shared_ptr<const std::string>, int32_t, std::string, std::string>;
  static Key key_of(const Version& version);

 private:
  SchemaCache cache_;
  mutable Mutex mutex_;
  std::map<Key, absl::StatusOr<Parsed>> parsed_ GUARDED_BY(mutex_);
  size_t bytes_ GUARDED_BY(mutex_) = 0;
};

}  // namespace barnabas::registry
