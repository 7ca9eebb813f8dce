#pragma once

#include <optional>
#include <string_view>

#include "kafka/wire/field_visitor.h"

namespace barnabas::fuzz {

// Gives a message every struct, and one element in every array.
class Filler : public kafka::FieldVisitor {
 public:
  void field(const char*, bool&) override {}
  void field(const char*, int8_t&) override {}
  void field(const char*, int16_t&) override {}
  void field(const char*, uint16_t&) override {}
  void field(const char*, int32_t&) override {}
  void field(const char*, uint32_t&) override {}
  void field(const char*, int64_t&) override {}
  void field(const char*, double&) override {}
  void field(const char*, Uuid&) override {}
  void field(const char*, std::string_view& value) override { value = "text"; }
  void field(const char*, std::optional<std::string_view>& value) override { value = "text"; }
  void field(const char*, Buffer& value) override { value = Buffer::own("records"); }
  void field(const char*, std::optional<Buffer>& value) override { value = Buffer::own("records"); }
  void bytes(const char*, std::string_view& value) override { value = "bytes"; }
  void bytes(const char*, std::optional<std::string_view>& value) override { value = "bytes"; }
  bool wants(const char*, bool) override { return true; }
  bool enter_struct(const char*, bool) override { return true; }
  std::optional<size_t> enter_array(const char*, std::optional<size_t>) override { return 1; }
  void enter_element(size_t) override {}
  void leave() override {}
  void unknown_tags(kafka::UnknownTags&) override {}
};

}  // namespace barnabas::fuzz
