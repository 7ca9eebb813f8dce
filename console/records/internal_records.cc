#include "console/records/internal_records.h"

#include <absl/strings/escaping.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <span>

#include "client/text/json.h"
#include "common/topic_names.h"
#include "kafka/messages/records_group.h"
#include "kafka/messages/records_share.h"
#include "kafka/messages/records_transaction.h"
#include "kafka/wire/field_visitor.h"

namespace barnabas::console {
namespace {

// Appends fields to a JSON object that is open. Bytes are in base64.
class FieldPrinter final : public kafka::FieldVisitor {
 public:
  explicit FieldPrinter(std::string& out) : out_(out) {}

  void field(const char* name, bool& value) override { put(name, value ? "true" : "false"); }
  void field(const char* name, int8_t& value) override { put(name, std::to_string(value)); }
  void field(const char* name, int16_t& value) override { put(name, std::to_string(value)); }
  void field(const char* name, uint16_t& value) override { put(name, std::to_string(value)); }
  void field(const char* name, int32_t& value) override { put(name, std::to_string(value)); }
  void field(const char* name, uint32_t& value) override { put(name, std::to_string(value)); }
  void field(const char* name, int64_t& value) override { put(name, std::to_string(value)); }
  void field(const char* name, double& value) override { put(name, std::to_string(value)); }
  void field(const char* name, Uuid& value) override { put_text(name, value.text()); }
  void field(const char* name, std::string_view& value) override { put_text(name, value); }
  void field(const char* name, std::optional<std::string_view>& value) override {
    value ? put_text(name, *value) : put(name, "null");
  }
  void field(const char* name, Buffer& value) override { put_bytes(name, value.view()); }
  void field(const char* name, std::optional<Buffer>& value) override {
    value ? put_bytes(name, value->view()) : put(name, "null");
  }
  void bytes(const char* name, std::string_view& value) override { put_bytes(name, value); }
  void bytes(const char* name, std::optional<std::string_view>& value) override {
    value ? put_bytes(name, *value) : put(name, "null");
  }
  bool wants(const char*, bool at_default) override { return !at_default; }
  void unknown_tags(kafka::UnknownTags&) override {}

  bool enter_struct(const char* name, bool present) override {
    put(name, present ? "{" : "null");
    if (present) closers_.emplace_back("}");
    return present;
  }
  std::optional<size_t> enter_array(const char* name, std::optional<size_t> size) override {
    put(name, size ? "[" : "null");
    if (size) closers_.emplace_back("]");
    return size;
  }
  void enter_element(size_t) override { closers_.emplace_back(); }
  void leave() override {
    out_ += closers_.back();
    closers_.pop_back();
  }

 private:
  void put(const char* name, const std::string& json) {
    if (out_.back() != '{' && out_.back() != '[') out_ += ',';
    if (*name != '\0') {
      // Only its first named field shows that an element of an array is an object.
      if (closers_.back().empty()) {
        out_ += '{';
        closers_.back() = "}";
      }
      absl::StrAppend(&out_, "\"", name, "\":");
    }
    out_ += json;
  }
  void put_text(const char* name, std::string_view text) { put(name, client::json_string(text)); }
  void put_bytes(const char* name, std::string_view bytes) {
    put_text(name, absl::Base64Escape(std::string(bytes)));
  }

  std::string& out_;
  std::vector<std::string_view> closers_ = {"}"};
};

// `json` is the start of an object.
template <class Message>
std::optional<std::string> print_message(ByteReader& in, int16_t version, std::string json) {
  Message message;
  if (!in.ok() || in.remaining() > kMaxDecodedBytes || version < Message::kMinVersion ||
      version > Message::kMaxVersion || !message.read(in, version).ok()) {
    return std::nullopt;
  }
  FieldPrinter printer(json);
  message.visit(printer, version);
  printer.leave();
  return json;
}

struct RecordType {
  using Print = std::optional<std::string>(ByteReader&, int16_t, std::string);
  int16_t id;
  const char* name;
  Print* key;
  Print* value;
};

#define RECORD_TYPE(NAME)                                                \
  RecordType {                                                           \
    kafka::NAME##Key::kRecordId, #NAME, print_message<kafka::NAME##Key>, \
        print_message<kafka::NAME##Value>                                \
  }
constexpr RecordType kGroupRecords[] = {
    RECORD_TYPE(LegacyOffsetCommit),
    RECORD_TYPE(OffsetCommit),
    RECORD_TYPE(GroupMetadata),
    RECORD_TYPE(ConsumerGroupMetadata),
    RECORD_TYPE(ConsumerGroupPartitionMetadata),
    RECORD_TYPE(ConsumerGroupMemberMetadata),
    RECORD_TYPE(ConsumerGroupTargetAssignmentMetadata),
    RECORD_TYPE(ConsumerGroupTargetAssignmentMember),
    RECORD_TYPE(ConsumerGroupCurrentMemberAssignment),
    RECORD_TYPE(ShareGroupMemberMetadata),
    RECORD_TYPE(ShareGroupMetadata),
    RECORD_TYPE(ShareGroupTargetAssignmentMetadata),
    RECORD_TYPE(ShareGroupTargetAssignmentMember),
    RECORD_TYPE(ShareGroupCurrentMemberAssignment),
    RECORD_TYPE(ShareGroupStatePartitionMetadata),
    RECORD_TYPE(ConsumerGroupRegularExpression),
};
constexpr RecordType kTransactionRecords[] = {RECORD_TYPE(TransactionLog)};
constexpr RecordType kShareRecords[] = {RECORD_TYPE(ShareSnapshot), RECORD_TYPE(ShareUpdate)};
#undef RECORD_TYPE

std::span<const RecordType> record_types(std::string_view topic) {
  if (topic == kOffsetsTopic) return kGroupRecords;
  if (topic == kTransactionStateTopic) return kTransactionRecords;
  if (topic == kShareStateTopic) return kShareRecords;
  return {};
}

}  // namespace

DecodedRecord decode_internal_record(std::string_view topic, const kafka::RecordView& record) {
  const std::span<const RecordType> types = record_types(topic);
  ByteReader key(record.key.value_or(""));
  const auto type = std::ranges::find(types, key.read_int16(), &RecordType::id);
  if (!key.ok() || type == types.end()) return {};
  ByteReader value(record.value.value_or(""));
  const int16_t version = value.read_int16();
  return {type->key(key, 0, absl::StrCat(R"({"type":)", client::json_string(type->name))),
          type->value(value, version, absl::StrCat(R"({"version":)", version))};
}

}  // namespace barnabas::console
