// Packs several frames of a link into one gRPC message. A message wakes two threads and takes about
// 20 us of CPU on each side, almost regardless of its size. So the frames that a loop sends in one
// iteration share a message.
//
//   bundle:  00 | length u32, big-endian | frame | length | frame | ...
//
// A message that does not begin with 00 is one frame, byte for byte. Protobuf has no message that
// begins with 00; a frame that does travels in a bundle, so that nothing is ever ambiguous.
// Bundles go only to a peer that has said in the call's metadata that it takes them (kBundleKey).

#pragma once

#include <cstddef>
#include <deque>
#include <string>
#include <string_view>

#include "common/buffer.h"

namespace barnabas {

inline constexpr char kBundleKey[] = "barnabas-bundles";
// A larger bundle would save nothing more.
inline constexpr size_t kBundleBytes = size_t{64} << 10;
// The overhead of a bundle with one frame.
inline constexpr size_t kBundleOverhead = 5;

inline bool begins_like_bundle(std::string_view message) {
  return !message.empty() && message.front() == '\0';
}

// The header of a bundle with one frame.
std::string bundle_head(size_t frame_size);
// Begins a bundle if `bundle` is empty.
void add_to_bundle(std::string& bundle, std::string_view frame);
// Appends the bundle's frames to `into`; they share the message's owner. False: the bundle is
// malformed, and `into` is unchanged.
bool take_apart(const Buffer& message, std::deque<Buffer>& into);

}  // namespace barnabas
