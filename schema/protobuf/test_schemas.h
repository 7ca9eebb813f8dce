// Helpers of this folder's tests.

#pragma once

#include <glog/logging.h>
#include <gmock/gmock.h>

#include <string>
#include <vector>

#include "schema/protobuf/protobuf.h"

namespace barnabas::schema::protobuf {

inline std::string proto2(const std::string& body) { return "syntax = \"proto2\";\n" + body; }
inline std::string proto3(const std::string& body) { return "syntax = \"proto3\";\n" + body; }

inline SchemaPtr parsed(const std::string& text, const std::vector<Reference>& references = {},
                        Strictness strictness = Strictness::kNew) {
  const absl::StatusOr<SchemaPtr> schema = parse_protobuf(text, references, strictness);
  CHECK(schema.ok()) << schema.status() << "\n" << text;
  return *schema;
}

inline std::string repeated(const std::string& text, int times) {
  std::string out;
  while (times-- > 0) out += text;
  return out;
}

MATCHER_P(IsInvalid, text, "") {
  return absl::IsInvalidArgument(arg) && arg.message().find(text) != absl::string_view::npos;
}

MATCHER_P(IsOverLimit, text, "") {
  return absl::IsResourceExhausted(arg) && arg.message().find(text) != absl::string_view::npos;
}

}  // namespace barnabas::schema::protobuf
