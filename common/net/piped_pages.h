// A range of a file's cached pages, held in pipes until splice() passes them to a socket.
//
// A pipe refers to the pages of the page cache, and copies nothing. The kernel neither evicts nor
// moves a page that has such a reference, so sending never reads the disk.
//
// An object belongs to one thread at a time. The pipes come from one pool for the process, which
// has its own lock.

#pragma once

#include <sys/types.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "common/buffer.h"
#include "common/net/socket_address.h"

namespace barnabas {

class PipedPages {
 public:
  // Linux's default for fs.pipe-max-size.
  static constexpr size_t kPipeBytes = size_t{1} << 20;

  struct Pipe {
    Fd read_end;
    Fd write_end;
    size_t bytes = 0;
  };

  // Takes the pipes for `most` bytes at position `at`, or for slightly fewer, but not fewer than
  // `least`, if that saves a pipe. nullptr: too few pipes are free.
  static std::shared_ptr<PipedPages> reserve(uint64_t at, size_t least, size_t most);
  // A piped Buffer of the first `size` bytes. The rest is dropped with the last reference.
  static Buffer share(std::shared_ptr<PipedPages> pages, size_t size);
  static PipedPages& of(const Buffer& piped);
  // Named limit: the pipes of this process. Half of what fs.pipe-user-pages-soft allows its user,
  // and at most 256, or one for each 64 descriptors that it may open.
  static size_t max_pipes();

  PipedPages(uint64_t at, size_t size) : at_(at), size_(size) {}
  ~PipedPages();
  PipedPages(const PipedPages&) = delete;
  PipedPages& operator=(const PipedPages&) = delete;

  size_t size() const { return size_; }
  // Waits for the disk if a page is not cached. False: an I/O error, or the file is too short.
  bool fill_from(int file);
  // As write(), for up to `size` of the next bytes. The process must ignore SIGPIPE.
  ssize_t send(int socket, size_t size);

 private:
  const uint64_t at_;
  const size_t size_;
  std::vector<Pipe> pipes_;
  size_t sending_ = 0;  // the first pipe that is not empty
};

}  // namespace barnabas
