// Which changes stop one schema from reading another's records. The rules and the names of the
// breaks are those of Confluent's registry.

#pragma once

#include <absl/status/statusor.h>

#include <vector>

#include "schema/protobuf/types.h"
#include "schema/schema.h"

namespace barnabas::schema::protobuf {

// A break's path is the full name of a message, a field or a oneof. It is empty for the package.
absl::StatusOr<std::vector<Break>> find_breaks(const Types& reader, const Types& writer);

}  // namespace barnabas::schema::protobuf
