#include "common/buffer_scope.h"

#include <gtest/gtest.h>

#include <string>

namespace barnabas {
namespace {

TEST(BufferScope, SharesOnlyTheBytesOfItsOwnBuffer) {
  const Buffer frame = Buffer::own("header and records");
  const std::string_view records = frame.view().substr(11);
  {
    const BufferScope scope(frame);
    const Buffer shared = BufferScope::share_or_copy(records);
    EXPECT_EQ(shared.data(), records.data());
    EXPECT_EQ(shared.owner(), frame.owner());

    const std::string other = "other";
    const Buffer copied = BufferScope::share_or_copy(other);
    EXPECT_NE(copied.data(), other.data());
    EXPECT_EQ(copied.view(), other);
  }
  EXPECT_NE(BufferScope::share_or_copy(records).data(), records.data());
}

TEST(BufferScope, CopiesBytesThatItsBufferDoesNotOwnOrCover) {
  const Buffer frame = Buffer::own("header and records");
  const BufferScope outer(frame);
  for (const Buffer& inner : {Buffer::borrow(frame.view()), frame.slice(0, 6), frame.slice(1)}) {
    const BufferScope scope(inner);
    EXPECT_NE(BufferScope::share_or_copy(frame.view()).data(), frame.data());
  }
  EXPECT_EQ(BufferScope::share_or_copy(frame.view()).data(), frame.data());
}

}  // namespace
}  // namespace barnabas
