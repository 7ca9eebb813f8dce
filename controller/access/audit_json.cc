#include "controller/access/audit_json.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_format.h>
#include <google/protobuf/descriptor.h>

#include <cmath>
#include <vector>

#include "common/uuid.h"
#include "metadata/settings/runtime_keys.h"
#include "security/audit/audit_line.h"

namespace barnabas::controller {
namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

bool is_public_setting(const Message& entry) {
  const FieldDescriptor* const field = entry.GetDescriptor()->FindFieldByName("key");
  if (field == nullptr || field->cpp_type() != FieldDescriptor::CPPTYPE_STRING) return false;
  return metadata::is_public_key(entry.GetReflection()->GetString(entry, field));
}

bool is_left_out(const FieldDescriptor& field) {
  if (field.type() == FieldDescriptor::TYPE_BYTES) {
    return field.name() != "id" && field.name() != "directory";
  }
  return field.name() == "message" || field.name() == "page_token" ||
         field.name() == "next_page_token";
}

void append_message(const Message& message, std::string& out);

// `i` is the position in a repeated field.
void append_value(const Message& message, const FieldDescriptor* field, int i, std::string& out) {
  const google::protobuf::Reflection& reflection = *message.GetReflection();
#define VALUE(Type)                                                       \
  (field->is_repeated() ? reflection.GetRepeated##Type(message, field, i) \
                        : reflection.Get##Type(message, field))
  const auto append_real = [&](double value) {
    out += std::isfinite(value) ? absl::StrFormat("%.15g", value) : "null";
  };
  switch (field->cpp_type()) {
    case FieldDescriptor::CPPTYPE_INT32:
      return absl::StrAppend(&out, VALUE(Int32));
    case FieldDescriptor::CPPTYPE_INT64:
      return absl::StrAppend(&out, VALUE(Int64));
    case FieldDescriptor::CPPTYPE_UINT32:
      return absl::StrAppend(&out, VALUE(UInt32));
    case FieldDescriptor::CPPTYPE_UINT64:
      return absl::StrAppend(&out, VALUE(UInt64));
    case FieldDescriptor::CPPTYPE_DOUBLE:
      return append_real(VALUE(Double));
    case FieldDescriptor::CPPTYPE_FLOAT:
      return append_real(VALUE(Float));
    case FieldDescriptor::CPPTYPE_BOOL:
      return absl::StrAppend(&out, VALUE(Bool) ? "true" : "false");
    case FieldDescriptor::CPPTYPE_ENUM: {
      const auto* const known = field->enum_type()->FindValueByNumber(VALUE(EnumValue));
      return absl::StrAppend(&out, known == nullptr ? "null" : audit_string(known->name()));
    }
    case FieldDescriptor::CPPTYPE_MESSAGE:
      return append_message(VALUE(Message), out);
    case FieldDescriptor::CPPTYPE_STRING:
      break;
  }
  std::string text = VALUE(String);
#undef VALUE
  if (field->type() == FieldDescriptor::TYPE_BYTES) {
    text = Uuid::from_bytes(text).value_or(Uuid()).text();
  } else if (field->name() == "value" && !is_public_setting(message)) {
    text = "[hidden]";
  }
  out += audit_string(text);
}

void append_list(const Message& message, const FieldDescriptor* field, std::string& out) {
  out += '[';
  for (int i = 0; i < message.GetReflection()->FieldSize(message, field); ++i) {
    if (i > 0) out += ',';
    if (out.size() >= kMaxAuditJsonBytes) {
      out += "\"...\"";
      break;
    }
    append_value(message, field, i, out);
  }
  out += ']';
}

void append_message(const Message& message, std::string& out) {
  std::vector<const FieldDescriptor*> fields;
  message.GetReflection()->ListFields(message, &fields);
  out += '{';
  for (const FieldDescriptor* field : fields) {
    if (is_left_out(*field)) continue;
    absl::StrAppend(&out, out.back() == '{' ? "\"" : ",\"", field->name(), "\":");
    if (field->is_repeated()) {
      append_list(message, field, out);
    } else {
      append_value(message, field, 0, out);
    }
  }
  out += '}';
}

}  // namespace

std::string audit_json(const Message& message) {
  std::string out;
  append_message(message, out);
  return out;
}

}  // namespace barnabas::controller
