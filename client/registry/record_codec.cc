#include "client/registry/record_codec.h"

#include <absl/strings/escaping.h>
#include <absl/strings/str_cat.h>

#include "client/registry/requests.h"
#include "common/status.h"
#include "schema/formats/formats.h"

namespace barnabas::client {
namespace {

constexpr size_t kIdFrameBytes = 1 + 4;
constexpr size_t kGuidFrameBytes = 1 + 16;

Problem undecodable(std::string why) {
  return {ExitCode::kFailed, "decode a record", std::move(why),
          "the record was not written with this registry's schemas", "--registry URL"};
}

// The payload behind the message indexes from its header. Empty if the payload needs none.
std::string joined_payload(const schema::Schema& parsed, const FramedField& field) {
  if (!field.indexes.has_value() || parsed.type() != schema::SchemaType::kProtobuf) return "";
  std::string joined = field.indexes->empty() ? std::string(1, '\0') : std::string(*field.indexes);
  joined += field.payload;
  return joined;
}

}  // namespace

std::string schema_label(const FramedField& field) {
  return field.guid.empty() ? absl::StrCat("schema ", field.id) : "schema " + field.guid;
}

std::optional<FramedField> read_frame(RecordPart part, std::string_view field,
                                      std::optional<std::string_view> header) {
  FramedField framed{part};
  std::string_view frame = header.value_or(field);
  if (header.has_value() && frame.size() >= kGuidFrameBytes && frame[0] == 1) {
    framed.guid = absl::BytesToHexString({frame.data() + 1, kGuidFrameBytes - 1});
    for (const size_t dash : {8U, 13U, 18U, 23U}) framed.guid.insert(dash, 1, '-');
    frame.remove_prefix(kGuidFrameBytes);
  } else {
    if (frame.size() < kIdFrameBytes || frame[0] != 0) return std::nullopt;
    uint32_t id = 0;
    for (const char byte : frame.substr(1, 4)) id = id << 8 | static_cast<uint8_t>(byte);
    framed.id = static_cast<int32_t>(id);
    if (framed.id <= 0) return std::nullopt;
    frame.remove_prefix(kIdFrameBytes);
  }
  if (header.has_value()) framed.indexes = frame;
  framed.payload = header.has_value() ? field : frame;
  return framed;
}

Result<schema::SchemaPtr> SchemaDecoder::find(std::string_view topic, const FramedField& field,
                                              Instant deadline) {
  const std::string subject = topic_subject(topic, field.part);
  const std::string key = field.guid.empty() ? absl::StrCat(subject, " ", field.id) : field.guid;
  if (const auto found = schemas_.find(key); found != schemas_.end()) return found->second;

  const Instant now = registry_.now();
  if (outage_.has_value() && now < outage_->until) return outage_->problem;
  auto& failures = failures_[field.part];
  std::erase_if(failures, [&](const auto& entry) { return now >= entry.second.until; });
  if (const auto found = failures.find(key); found != failures.end()) return found->second.problem;
  if (failures.size() >= kMaxFailedLookups || now >= deadline) {
    return undecodable(
        schema_label(field) + " was not looked up: " +
        (now >= deadline ? "the lookups timed out" : "too many lookups have failed"));
  }

  const auto version = field.guid.empty() ? get_by_id(registry_, field.id, subject, topic)
                                          : get_by_guid(registry_, field.guid);
  const auto loaded =
      version.has_value() ? load_schema(version.value(), versions_of(registry_)) : version.error();
  if (!loaded) {
    const Problem& problem = loaded.error();
    if (problem.exit == ExitCode::kUnreachable || problem.exit == ExitCode::kTimedOut) {
      outage_ = {problem, registry_.now() + kRegistryOutagePause};
    } else {
      failures[key] = {problem, registry_.now() + kFailedLookupPause};
    }
    return problem;
  }
  if (bytes_ + loaded.value().bytes > max_bytes_) {
    schemas_.clear();
    bytes_ = 0;
  }
  bytes_ += loaded.value().bytes;
  return schemas_[key] = loaded.value().parsed;
}

Result<std::string> SchemaDecoder::decode(std::string_view topic, const FramedField& field,
                                          Instant deadline) {
  TRY_ASSIGN(const auto found, find(topic, field, deadline));
  const std::string joined = joined_payload(*found, field);
  auto json = found->to_json(joined.empty() ? field.payload : joined);
  if (json.ok()) return *std::move(json);
  return undecodable(
      absl::StrCat("it does not match ", schema_label(field), ": ", json.status().message()));
}

Result<absl::Status> SchemaDecoder::validate(std::string_view topic, const FramedField& field,
                                             Instant deadline) {
  TRY_ASSIGN(const auto found, find(topic, field, deadline));
  const schema::Schema& parsed = *found;
  if (parsed.type() == schema::SchemaType::kJson && field.payload.size() > kMaxValidatedJsonBytes) {
    return absl::ResourceExhaustedError(
        absl::StrCat("the JSON is longer than ", kMaxValidatedJsonBytes, " bytes"));
  }
  const std::string joined = joined_payload(parsed, field);
  return parsed.validate(joined.empty() ? field.payload : joined);
}

Result<SchemaEncoder> SchemaEncoder::create(RegistryClient& registry, const VersionName& name,
                                            std::string message) {
  TRY_ASSIGN(const auto version,
             get_version(registry, name.subject, name.version.value_or(kLatestVersion)));
  SchemaEncoder encoder;
  encoder.name_ = version.name();
  if (!message.empty() && version.type != schema::SchemaType::kProtobuf) {
    return Problem{ExitCode::kUsage, "select the message " + message,
                   encoder.name_ + " is not a Protobuf schema", "only Protobuf has messages",
                   "repeat the command without the message"};
  }
  TRY_ASSIGN(const auto loaded, load_schema(version, versions_of(registry)));
  encoder.schema_ = loaded.parsed;
  encoder.message_ = std::move(message);
  encoder.prefix_ = '\0';
  for (const int shift : {24, 16, 8, 0}) {
    encoder.prefix_ += static_cast<char>(version.id >> shift);
  }
  return encoder;
}

absl::StatusOr<std::string> SchemaEncoder::encode(std::string_view json,
                                                  schema::JsonDialect dialect) const {
  ASSIGN_OR_RETURN(const std::string payload,
                   schema::encode_record(*schema_, json, message_, dialect));
  return prefix_ + payload;
}

}  // namespace barnabas::client
