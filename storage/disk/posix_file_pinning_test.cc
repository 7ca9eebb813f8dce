// Zero-copy against the real kernel, over a loopback connection.

#include <arpa/inet.h>
#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

#include <string>
#include <vector>

#include "common/net/piped_pages.h"
#include "common/net/send_queue.h"
#include "storage/disk/posix_file.h"

namespace barnabas::storage {
namespace {

class PinnedPages : public testing::Test {
 protected:
  static constexpr size_t kSize = 3'000'000;

  void SetUp() override {
    std::string path = testing::TempDir() + "/pinned-XXXXXX";
    file_.emplace(::mkstemp(path.data()), 0, path);
    ASSERT_EQ(::unlink(path.c_str()), 0);
    for (size_t i = 0; i < kSize; ++i) content_.push_back(static_cast<char>(1 + i % 251));
    ASSERT_TRUE(file_->write(0, {content_}).ok());
    if (pin(0, kSize).empty()) GTEST_SKIP() << "zero-copy needs ext4 or XFS, and large pipes";

    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    auto* const any = reinterpret_cast<sockaddr*>(&address);
    socklen_t size = sizeof address;
    const Fd listener(::socket(AF_INET, SOCK_STREAM, 0));
    ASSERT_EQ(::bind(listener.get(), any, size), 0);
    ASSERT_EQ(::listen(listener.get(), 1), 0);
    ASSERT_EQ(::getsockname(listener.get(), any, &size), 0);
    client_ = Fd(::socket(AF_INET, SOCK_STREAM, 0));
    ASSERT_EQ(::connect(client_.get(), any, size), 0);
    server_ = Fd(::accept4(listener.get(), nullptr, nullptr, SOCK_NONBLOCK));
  }

  Buffer pin(uint64_t at, size_t size) {
    return file_->pin(at, size, size, [&](std::string_view bytes) {
      EXPECT_TRUE(bytes == std::string_view(content_).substr(at, size));
      return bytes.size();
    });
  }
  void flush() { ASSERT_NE(queue_.flush(server_.get(), written_), SendQueue::Result::kError); }
  // The one frame that is queued, without its length.
  std::string receive() {
    std::string frame(written_ + queue_.bytes(), '\0');
    for (size_t got = 0; got < frame.size();) {
      flush();
      const ssize_t more = ::recv(client_.get(), frame.data() + got, written_ - got, MSG_WAITALL);
      if (more < 0 || HasFailure()) return "";
      got += static_cast<size_t>(more);
    }
    written_ = 0;
    return frame.substr(4);
  }

  std::optional<PosixFile> file_;
  std::string content_;
  Fd client_, server_;
  SendQueue queue_;
  size_t written_ = 0;
};

TEST_F(PinnedPages, AFrameMixesPipedAndOrdinaryPieces) {
  const Buffer part = file_->pin(7, 1, 200'000, [](std::string_view) { return size_t{150'000}; });
  ASSERT_TRUE(part.piped());
  queue_.push({Buffer::copy("a"), pin(5, 2'500'000), part, Buffer::copy("z")});
  EXPECT_TRUE(receive() == "a" + content_.substr(5, 2'500'000) + content_.substr(7, 150'000) + "z");
}

TEST_F(PinnedPages, APipeIsEmptyForItsNextUser) {
  EXPECT_EQ(file_->pin(0, 1, 200'000, [](std::string_view) { return size_t{9}; }).size(), 9u);
  queue_.push({pin(1, 200'000)});
  EXPECT_TRUE(receive() == content_.substr(1, 200'000));
}

TEST_F(PinnedPages, PinningFailsWhileAllPipesAreInUse) {
  std::vector<Buffer> held;
  do {
    held.push_back(pin(0, 200'000));
    ASSERT_LE(held.size(), PipedPages::max_pipes() + 1);
  } while (!held.back().empty());
  held.clear();
  EXPECT_TRUE(pin(0, 200'000).piped());
}

TEST_F(PinnedPages, S96_CheckedPagesStayUntilTheyAreSentAndUncachedOnesAreNotPinned) {
  ASSERT_TRUE(file_->sync_data().ok());
  queue_.push({file_->pin(0, 1, 200'000, [&](std::string_view bytes) {
    file_->evict_from_page_cache(0, 2 * kSize);
    return bytes.size();
  })});
  file_->evict_from_page_cache(0, 2 * kSize);
  EXPECT_TRUE(pin(0, 200'000).piped()) << "the first pipe keeps them cached";
  EXPECT_TRUE(pin(2'500'000, 200'000).empty());
  EXPECT_TRUE(receive() == content_.substr(0, 200'000));
}

TEST_F(PinnedPages, ABusErrorDuringTheCheckOnlyFailsThePin) {
  const Buffer got = file_->pin(0, 1, 200'000, [&](std::string_view bytes) {
    EXPECT_TRUE(file_->truncate(0).ok());
    EXPECT_EQ(bytes[100'000], '\0');
    return bytes.size();
  });
  EXPECT_TRUE(got.empty());
}

TEST_F(PinnedPages, S97_ATruncationChangesNoPageInASocketOrAPipe) {
  // In the file's last block, inside another, and between two.
  for (const size_t cut : {kSize - 10, kSize - 150'000, size_t{2'801'664}}) {
    const size_t size = file_->size();
    queue_.push({pin(size - 200'000, 200'000)});
    flush();
    ASSERT_TRUE(file_->detach_pinned(cut).ok());
    EXPECT_EQ(::lseek(file_->descriptor(), 0, SEEK_END), static_cast<off_t>(size));
    ASSERT_TRUE(file_->truncate(cut).ok());
    EXPECT_TRUE(receive() == content_.substr(size - 200'000, 200'000)) << cut;
    std::string kept(cut, '\0');
    ASSERT_EQ(file_->read(0, absl::MakeSpan(kept)).value(), cut);
    EXPECT_TRUE(kept == content_.substr(0, cut));
  }
}

}  // namespace
}  // namespace barnabas::storage
