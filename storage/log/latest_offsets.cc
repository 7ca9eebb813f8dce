#include "storage/log/latest_offsets.h"

#include <glog/logging.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/rand.h>

#include <algorithm>
#include <array>
#include <utility>

namespace barnabas::storage {
namespace {

// A large factor, because the old and the new table must fit into the limit together.
constexpr size_t kTableGrowth = 16;
constexpr size_t kSmallTableSlots = 64;

// From a library context of its own, because the machine's configuration may not offer SipHash.
EVP_MAC* sip_hash() {
  static OSSL_LIB_CTX* const context = OSSL_LIB_CTX_new();
  static EVP_MAC* const algorithm = EVP_MAC_fetch(context, "SIPHASH", nullptr);
  CHECK(algorithm != nullptr) << "OpenSSL lacks SipHash";
  return algorithm;
}

}  // namespace

class LatestOffsets::Hasher {
 public:
  Hasher() {
    CHECK(context_ != nullptr);
    CHECK_EQ(RAND_bytes(secret_.data(), static_cast<int>(secret_.size())), 1);
  }

  Hash hash(std::string_view key) {
    Hash out{};
    size_t size = 0;
    EVP_MAC_CTX* const mac = context_.get();
    const bool hashed =
        EVP_MAC_init(mac, secret_.data(), secret_.size(), nullptr) == 1 &&
        EVP_MAC_update(mac, reinterpret_cast<const unsigned char*>(key.data()), key.size()) == 1 &&
        EVP_MAC_final(mac, reinterpret_cast<unsigned char*>(&out), &size, sizeof out) == 1;
    CHECK(hashed && size == sizeof out) << "SipHash-128 failed";
    return out;
  }

 private:
  std::array<unsigned char, 16> secret_{};
  const std::unique_ptr<EVP_MAC_CTX, decltype(&EVP_MAC_CTX_free)> context_{
      EVP_MAC_CTX_new(sip_hash()), &EVP_MAC_CTX_free};
};

LatestOffsets::LatestOffsets(size_t bytes_max)
    : hasher_(std::make_unique<Hasher>()),
      slots_max_(
          std::max<size_t>(bytes_max / sizeof(Slot) * kTableGrowth / (kTableGrowth + 1), 2)) {}

LatestOffsets::~LatestOffsets() = default;

LatestOffsets::Slot& LatestOffsets::find(const Hash& hash) {
  size_t at = hash.low % slots_.size();
  while (slots_[at].hash != hash && !slots_[at].is_free()) {
    if (++at == slots_.size()) at = 0;
  }
  return slots_[at];
}

void LatestOffsets::grow() {
  size_t count = slots_.size() < slots_max_ ? slots_max_ : 2 * slots_.size();
  while (count / kTableGrowth > std::max(slots_.size(), kSmallTableSlots)) count /= kTableGrowth;
  grow_at_ = count < slots_max_ ? count * 3 / 4 : count * 15 / 16;
  const std::vector<Slot> old = std::exchange(slots_, std::vector<Slot>(count));
  for (const Slot& slot : old) {
    if (!slot.is_free()) find(slot.hash) = slot;
  }
}

void LatestOffsets::add(std::string_view key, Offset offset) {
  if (keys_ >= grow_at_) grow();
  const Hash hash = hasher_->hash(key);
  Slot& slot = find(hash);
  if (slot.is_free()) ++keys_;
  slot = {hash, offset};
}

bool LatestOffsets::replaced(std::string_view key, Offset offset) {
  if (keys_ == 0) return false;
  const Slot& slot = find(hasher_->hash(key));
  return !slot.is_free() && slot.offset > offset;
}

}  // namespace barnabas::storage
