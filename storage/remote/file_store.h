// An object store in a directory, such as a network file system that all brokers mount. Each object
// is a file, with its key as the path. Folders stay when their last object is removed.

#pragma once

#include <functional>
#include <memory>
#include <string>

#include "common/random.h"
#include "storage/disk/disk.h"
#include "storage/remote/object_store.h"

namespace barnabas::storage {

// A Disk refuses every sync after one has failed, and a full share fails at the sync. So each call
// that writes gets a Disk of its own. That is safe, because a retry writes a new file.
using MakeDisk = std::function<std::shared_ptr<Disk>()>;
// Removes a directory only if it is empty, in one atomic step. False: it was not removed.
using RemoveIfEmpty = std::function<bool(const std::string& path)>;

// Like a bucket, `directory` must exist. OwnedStore tells an empty mount point from an empty store.
// Without `remove_if_empty`, the folders of removed objects stay.
std::unique_ptr<ObjectStore> make_file_store(MakeDisk make_disk, std::string directory,
                                             Random& random,
                                             RemoveIfEmpty remove_if_empty = nullptr);

}  // namespace barnabas::storage
