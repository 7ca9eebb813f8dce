#include "cli/commands/log/batch_records.h"

#include <absl/strings/str_cat.h>

#include "kafka/records/compression.h"

namespace barnabas::cli {

std::string for_each_record(const kafka::BatchView& batch,
                            absl::FunctionRef<void(const kafka::RecordView&)> visit) {
  if (!batch.crc_matches()) return "checksum mismatch";
  absl::StatusOr<std::string> plain = std::string();
  if (batch.compressed()) plain = kafka::decompress(batch.codec(), batch.payload());
  if (!plain.ok()) return absl::StrCat("cannot be decompressed: ", plain.status().message());
  kafka::RecordReader reader(batch, batch.compressed() ? *plain : batch.payload());
  while (const auto record = reader.next()) visit(*record);
  if (reader.status().ok()) return "";
  return absl::StrCat("malformed records: ", reader.status().message());
}

}  // namespace barnabas::cli
