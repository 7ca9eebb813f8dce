// A jemalloc arena for threads that allocate large blocks in turn. With an arena each, every thread
// would keep its own freed blocks. And jemalloc unmaps a block of 8 MiB or more when it is freed,
// so each upload would fault its whole object in again. Unused pages are still returned after 10 s.

#pragma once

namespace barnabas::broker {

// For the calling thread. Does nothing with another allocator.
void use_block_arena();

}  // namespace barnabas::broker
