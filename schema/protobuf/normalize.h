// The canonical order and spelling of a file, for `normalize=true`.

#pragma once

#include "schema/protobuf/types.h"

namespace barnabas::schema::protobuf {

// `file` has been linked into `types`. Every message but a map's entry keeps its position. The
// printer sorts the imports and the options.
void normalize(pb::FileDescriptorProto& file, const Types& types);

}  // namespace barnabas::schema::protobuf
