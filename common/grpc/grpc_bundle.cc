#include "common/grpc/grpc_bundle.h"

#include "common/bytes.h"

namespace barnabas {
namespace {

constexpr size_t kLength = sizeof(uint32_t);

}  // namespace

std::string bundle_head(size_t frame_size) {
  std::string head(1 + kLength, '\0');
  store_big_endian(head.data() + 1, static_cast<uint32_t>(frame_size));
  return head;
}

void add_to_bundle(std::string& bundle, std::string_view frame) {
  const std::string head = bundle_head(frame.size());
  bundle.append(bundle.empty() ? head : head.substr(1)).append(frame);
}

bool take_apart(const Buffer& message, std::deque<Buffer>& into) {
  if (!begins_like_bundle(message.view())) return false;
  const size_t before = into.size();
  for (size_t at = 1; at < message.size();) {
    const size_t left = message.size() - at;
    const size_t length =
        left < kLength ? left : size_t{load_big_endian<uint32_t>(message.data() + at)};
    if (left < kLength || length > left - kLength) {
      into.resize(before);
      return false;
    }
    into.push_back(message.slice(at + kLength, length));
    at += kLength + length;
  }
  return true;
}

}  // namespace barnabas
