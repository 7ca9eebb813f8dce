// A store that has proved to be the right one.
//
// An empty mount point, a broker's private directory and a recreated bucket all look like a sound,
// empty store. So an owner writes a marker once, and no call reports a success, an absent object or
// the end of a listing unless the marker is there. That costs one small read, and two for a put().

#pragma once

#include <string>
#include <vector>

#include "common/uuid.h"
#include "storage/remote/object_store.h"

namespace barnabas::storage {

class OwnedStore {
 public:
  OwnedStore(ObjectStore& store, const Uuid& owner) : store_(store), owner_(owner.text()) {}

  // Tries every call on an object without records, and then writes the marker. Call it only for an
  // owner that has stored nothing yet, from one process at a time.
  absl::Status claim();
  absl::Status check();
  // Whether a call failed because the store responds, but lacks the marker. Its code is
  // kFailedPrecondition, which a wrong clock or region causes too.
  static bool lacks_marker(const absl::Status& status);
  // Writes the marker again if it is there, so that no lifecycle rule expires it.
  absl::Status refresh();
  // As check(), but writes a lost marker again if the store has one of `witnesses`: objects whose
  // put() has succeeded, and which are therefore in the right store.
  absl::Status repair(const std::vector<std::string>& witnesses);

  // As in ObjectStore. The folder "owners/" holds the markers.
  absl::Status put(const std::string& key, const ObjectBody& body);
  absl::StatusOr<std::string> get(const std::string& key, uint64_t at, size_t size);
  absl::StatusOr<ObjectPage> list(const std::string& folder, const std::string& token = "");
  absl::Status remove(const std::vector<std::string>& keys);

 private:
  std::string marker() const { return "owners/" + owner_ + ".id"; }
  // As ObjectStore::get(), also with a server that denies access to absent objects.
  absl::StatusOr<std::string> read(const std::string& key, uint64_t at, size_t size);

  ObjectStore& store_;
  const std::string owner_;
};

}  // namespace barnabas::storage
