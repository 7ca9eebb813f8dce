// A stream that escapes control characters, except line feeds and tabs, on their way to another.

#pragma once

#include <ostream>
#include <streambuf>

#include "common/escape.h"

namespace barnabas::cli {

// Each write is escaped on its own, so it must hold whole UTF-8 characters.
class EscapingStream final : public std::ostream {
 public:
  explicit EscapingStream(std::ostream& target) : std::ostream(nullptr), filter_(target) {
    rdbuf(&filter_);
  }

 private:
  class Filter final : public std::streambuf {
   public:
    explicit Filter(std::ostream& target) : target_(target) {}

   protected:
    std::streamsize xsputn(const char* data, std::streamsize size) override {
      target_ << escape_text({data, static_cast<size_t>(size)}, "\n\t");
      return target_.good() ? size : 0;
    }
    int_type overflow(int_type c) override {
      if (c == traits_type::eof()) return traits_type::not_eof(c);
      const char byte = traits_type::to_char_type(c);
      return xsputn(&byte, 1) == 1 ? c : traits_type::eof();
    }
    int sync() override { return target_.flush().good() ? 0 : -1; }

   private:
    std::ostream& target_;
  };

  Filter filter_;
};

}  // namespace barnabas::cli
