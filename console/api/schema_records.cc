#include "console/api/schema_records.h"

#include "common/utf8.h"
#include "console/access/registry_link.h"

namespace barnabas::console {
namespace {

constexpr size_t kMaxSchemaErrorBytes = 500;

}  // namespace

void SchemaRecords::decode(const kafka::RecordView& record, bool is_key, DecodedRecord& decoded) {
  const auto frame =
      client::find_frame(is_key ? client::RecordPart::kKey : client::RecordPart::kValue,
                         is_key ? *record.key : *record.value, record.headers());
  if (!frame.has_value()) return;
  RegistryLink& link = call_.registry();
  if (link.problem() != nullptr && client::is_no_registry(*link.problem())) return;
  auto json = link.problem() != nullptr ? *link.problem()
                                        : link.decoder().decode(topic_, *frame, deadline_);
  SchemaUse& use = (is_key ? decoded.key_schema : decoded.value_schema).emplace();
  use.name = frame->guid.empty() ? std::to_string(frame->id) : frame->guid;
  if (json.ok()) {
    (is_key ? decoded.key : decoded.value) = std::move(json.value());
    return;
  }
  use.error = cut_utf8(json.problem().came_back, kMaxSchemaErrorBytes);
  if (!is_key && note_.empty()) {
    note_ = "Some values could not be decoded, and are shown and searched as stored: " + use.error;
  }
}

}  // namespace barnabas::console
