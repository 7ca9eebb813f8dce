#include "cli/commands/user/password_input.h"

#include <absl/strings/str_cat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <iostream>

#include "common/config/text_file.h"
#include "common/utf8.h"
#include "security/sasl/messages.h"

namespace barnabas::cli {
namespace {

Problem password_problem(std::string came_back, std::string cause) {
  return {ExitCode::kUsage, "read the password", std::move(came_back), std::move(cause),
          "type it at the prompt, pipe it to stdin, or use --password-file FILE"};
}

// Reads at most a little more than a password may have.
std::string first_line(std::istream& in) {
  std::string line;
  for (char c = 0; line.size() <= sasl::kMaxPasswordBytes + 1 && in.get(c) && c != '\n';) line += c;
  if (line.ends_with('\r')) line.pop_back();
  return line;
}

std::string prompt_for_password(const char* prompt) {
  const char* const typed = ::getpass(prompt);
  return typed == nullptr ? "" : typed;
}

}  // namespace

Result<std::string> read_password(const std::string& file, bool confirm) {
  std::string password;
  if (!file.empty() && file != "-") {
    std::ifstream in(file);
    if (!in) return password_problem(absl::StrCat(file, ": ", std::strerror(errno)), "wrong path");
    std::string bytes(2 * sasl::kMaxPasswordBytes + 1, '\0');  // a longer password stays too long
    bytes.resize(static_cast<size_t>(in.read(bytes.data(), std::ssize(bytes)).gcount()));
    bytes.resize(std::min(bytes.find_first_of("\r\n"), bytes.size()));
    const auto text = decode_text(cut_utf8(bytes, 2 * sasl::kMaxPasswordBytes), file);
    if (!text.ok()) return password_problem(std::string(text.status().message()), "wrong encoding");
    password = *text;
  } else if (::isatty(STDIN_FILENO) == 1) {
    password = prompt_for_password("Password: ");
    if (confirm && password != prompt_for_password("Password again: ")) {
      return password_problem("the two passwords differ", "a typing mistake");
    }
  } else {
    password = first_line(std::cin);
  }
  if (password.empty()) return password_problem("it is empty", "there is no default password");
  return password;
}

}  // namespace barnabas::cli
