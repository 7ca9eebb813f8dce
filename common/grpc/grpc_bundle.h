// Several frames of a link in one gRPC message. What a message costs, two threads woken and some
// 20 us of processor time on each side, hardly depends on its size: under load the frames that a
// loop has sent in one turn share it.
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
// One that is this large gains nothing by growing.
inline constexpr size_t kBundleBytes = size_t{64} << 10;
// What a bundle of one frame is longer than the frame.
inline constexpr size_t kBundleOverhead = 5;

inline bool begins_like_bundle(std::string_view message) {
  return !message.empty() && message.front() == '\0';
}

// What stands before the one frame of a bundle.
std::string bundle_head(size_t frame_size);
// Begins a bundle if `bundle` is empty.
void add_to_bundle(std::string& bundle, std::string_view frame);
// Its frames, behind those that `into` holds; they share the message's owner. False: it is none,
// and `into` is as it was.
bool take_apart(const Buffer& message, std::deque<Buffer>& into);

}  // namespace barnabas
