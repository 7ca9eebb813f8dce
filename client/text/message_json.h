// Answers as JSON: protobuf's own mapping with the field names of proto/admin.proto, every field
// present, 64-bit numbers as strings; except that ids of 16 bytes are printed as Kafka prints them,
// 22 characters of URL-safe base64.

#pragma once

#include <google/protobuf/message.h>

#include "client/text/json.h"

namespace barnabas::client {

// The messages in a list are packed(), since there may be one for each partition.
Json message_json(const google::protobuf::Message& message);

}  // namespace barnabas::client
