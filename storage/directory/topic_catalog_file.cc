#include "storage/directory/topic_catalog_file.h"

#include "common/bytes.h"
#include "common/crc32c.h"

namespace barnabas::storage {
namespace {

constexpr std::string_view kCatalogHeader = "BNBTOPC\x01";

}  // namespace

std::string seal_topic_catalog(std::string_view content) {
  ByteWriter out;
  out.write_bytes(kCatalogHeader);
  out.write_bytes(content);
  out.write_uint32(crc32c(out.view()));
  return out.take();
}

absl::StatusOr<std::string> unseal_topic_catalog(std::string_view bytes) {
  if (!bytes.starts_with(kCatalogHeader) ||
      bytes.size() < kCatalogHeader.size() + sizeof(uint32_t)) {
    return absl::DataLossError("its header is wrong or incomplete");
  }
  const std::string_view covered = bytes.substr(0, bytes.size() - sizeof(uint32_t));
  if (ByteReader(bytes.substr(covered.size())).read_uint32() != crc32c(covered)) {
    return absl::DataLossError("its checksum does not match");
  }
  return std::string(covered.substr(kCatalogHeader.size()));
}

}  // namespace barnabas::storage
