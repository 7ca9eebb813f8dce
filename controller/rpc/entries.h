// Counts what a serialized message would allocate, before it is parsed.

#pragma once

#include <google/protobuf/descriptor.h>

#include <cstddef>
#include <string_view>

namespace barnabas::controller {

// Entries are nested messages, unknown fields and the elements of repeated fields. A malformed
// message counts one entry for each byte after its first error.
bool has_more_entries_than(size_t limit, const google::protobuf::Descriptor& type,
                           std::string_view bytes);

}  // namespace barnabas::controller
