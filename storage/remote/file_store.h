// An object store in a directory, such as a network file system that all brokers mount. Each object
// is a file, with its key as the path. Folders stay when their last object is removed.

#pragma once

#include <memory>
#include <string>

#include "common/random.h"
#include "storage/disk/disk.h"
#include "storage/remote/object_store.h"

namespace barnabas::storage {

// Like a bucket, `directory` is never created here. While it is missing, calls fail with
// kFailedPrecondition, so an absent mount neither takes objects nor reports them as deleted.
std::unique_ptr<ObjectStore> make_file_store(Disk& disk, std::string directory, Random& random);

}  // namespace barnabas::storage
