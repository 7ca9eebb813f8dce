// The syntax tree of a .proto file, from libprotobuf's parser. Names are unresolved, and options
// are in their `uninterpreted_option` form.

#pragma once

#include <absl/status/status.h>
#include <google/protobuf/compiler/parser.h>
#include <google/protobuf/stubs/logging.h>

#include <string>
#include <string_view>

#include "schema/protobuf/types.h"

namespace barnabas::schema::protobuf {

// Of the brackets in a schema, and the parts of a full name. It is below kMaxDepth because clients
// parse descriptors to 100 levels.
inline constexpr size_t kMaxNesting = 64;
// Every full name repeats its scope, so this bounds the memory and the time of linking.
inline constexpr size_t kMaxNameBytes = 512;

// libprotobuf logs each string that is not UTF-8 when it parses or serializes a descriptor,
// although proto2 allows them. While one of these exists, it logs only fatal errors, in any thread.
using QuietStrings = pb::LogSilencer;

inline constexpr char kEditionsSyntax[] = "editions";
// libprotobuf predates editions, so a descriptor has its edition as this unknown field.
inline constexpr int kEditionField = 14, kEdition2023 = 1000;

class Source {
 public:
  // The part of an element that an error points at.
  using Part = pb::DescriptorPool::ErrorCollector;

  Source() = default;
  Source(const Source&) = delete;
  Source& operator=(const Source&) = delete;

  // `file` has no syntax if the text declares none, and kEditionsSyntax for edition 2023.
  absl::Status parse(std::string_view text);
  // False if `text` is not a base64 FileDescriptorProto. Its content is not checked.
  bool decode(std::string_view text);

  // With the element's position, if it came from text.
  absl::Status error(const pb::Message& element, const std::string& cause,
                     Part::ErrorLocation part = Part::NAME) const;
  absl::Status import_error(const std::string& path, const std::string& cause) const;
  // Errors in a generated element, such as a map's entry, point at its `origin`.
  void set_origin(const pb::Message& generated, const pb::Message& origin) {
    origins_[&generated] = &origin;
  }
  bool is_proto3() const { return file.syntax() == "proto3"; }
  bool is_edition() const { return file.syntax() == kEditionsSyntax; }
  bool is_proto2() const { return !is_proto3() && !is_edition(); }

  pb::FileDescriptorProto file;

 private:
  pb::compiler::SourceLocationTable locations_;
  absl::flat_hash_map<const pb::Message*, const pb::Message*> origins_;
  int added_lines_ = 0;
};

// In quotes, shortened and printable, for an error.
std::string excerpt(std::string_view text);

}  // namespace barnabas::schema::protobuf
