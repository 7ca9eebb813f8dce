// The files that serializers import but never upload: google/protobuf/*, google/type/*,
// confluent/meta.proto and confluent/type/*.

#pragma once

#include <string_view>

#include "schema/protobuf/types.h"

namespace barnabas::schema::protobuf {

// Null for any other path. A file is linked on its first use, and kept.
const Types* builtin_file(std::string_view path);

}  // namespace barnabas::schema::protobuf
