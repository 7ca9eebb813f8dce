// Converts the options of a file between their two forms: named, as the parser leaves them, and
// encoded, as descriptors hold them. Both directions drop an option that has no definition.

#pragma once

#include <absl/status/status.h>

#include "schema/protobuf/linker.h"

namespace barnabas::schema::protobuf {

void encode_options(pb::FileDescriptorProto& file, const Linked& linked);
absl::Status decode_options(pb::FileDescriptorProto& file, const Types& types);

}  // namespace barnabas::schema::protobuf
