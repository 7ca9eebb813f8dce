#include "storage/remote/object_store.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <set>
#include <utility>

#include "common/escape.h"
#include "common/status.h"

namespace barnabas::storage {
namespace {

constexpr size_t kBodyPieceBytes = size_t{256} << 10;

bool is_key_part(std::string_view part, bool is_name) {
  const auto is_allowed = [](unsigned char c) {
    return absl::ascii_isalnum(c) || c == '-' || c == '_' || c == '=' || c == '.';
  };
  return !part.empty() && part.size() <= kMaxObjectNameBytes && part.front() != '.' &&
         std::ranges::all_of(part, is_allowed) && (part.find('.') != part.npos) == is_name;
}

absl::Status check_key(const std::string& key) {
  if (is_object_key(key)) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat("'", escape_text(key), "' is not an object key"));
}

absl::Status check_folder(const std::string& folder) {
  if (is_object_folder(folder)) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat("'", escape_text(folder), "' is not a folder"));
}

}  // namespace

bool is_object_folder(std::string_view folder) {
  if (folder.size() > kMaxObjectFolderBytes) return false;
  while (!folder.empty()) {
    const size_t slash = folder.find('/');
    if (slash == folder.npos || !is_key_part(folder.substr(0, slash), /*is_name=*/false)) {
      return false;
    }
    folder.remove_prefix(slash + 1);
  }
  return true;
}

bool is_object_key(std::string_view key) {
  const size_t name = key.rfind('/') + 1;  // 0 without a folder
  return is_object_folder(key.substr(0, name)) && is_key_part(key.substr(name), /*is_name=*/true);
}

ObjectBody ObjectBody::of(std::string bytes) {
  const uint64_t size = bytes.size();
  return {size, [bytes = std::move(bytes)](uint64_t at, absl::Span<char> into) {
            bytes.copy(into.data(), into.size(), at);
            return absl::OkStatus();
          }};
}

absl::Status ObjectBody::for_each_piece(
    const std::function<absl::Status(uint64_t, std::string_view)>& take) const {
  std::string piece;
  for (uint64_t at = 0; at < size; at += piece.size()) {
    piece.resize(std::min<uint64_t>(kBodyPieceBytes, size - at));
    if (const absl::Status status = read(at, absl::MakeSpan(piece)); !status.ok()) {
      return absl::AbortedError(status.message());
    }
    RETURN_IF_ERROR(take(at, piece));
  }
  return absl::OkStatus();
}

absl::Status ObjectStore::put(const std::string& key, const ObjectBody& body) {
  RETURN_IF_ERROR(check_key(key));
  if (body.size == 0 || body.size > kMaxObjectBytes) {
    return absl::InvalidArgumentError(absl::StrCat("an object cannot have ", body.size, " bytes"));
  }
  return annotate(put_object(key, body), absl::StrCat("write ", url(), key));
}

absl::StatusOr<std::string> ObjectStore::get(const std::string& key, uint64_t at, size_t size) {
  RETURN_IF_ERROR(check_key(key));
  if (size == 0 || size > kMaxObjectReadBytes || at > kMaxObjectBytes) {
    return absl::InvalidArgumentError(absl::StrCat("cannot read ", size, " bytes at ", at));
  }
  absl::StatusOr<std::string> bytes = get_range(key, at, size);
  if (bytes.ok() && bytes->size() == size) return bytes;
  const absl::Status status =
      bytes.ok() ? absl::OutOfRangeError(absl::StrCat("it has fewer than ", at + size, " bytes"))
                 : bytes.status();
  return annotate(status, absl::StrCat("read ", url(), key));
}

absl::StatusOr<ObjectPage> ObjectStore::list(const std::string& folder, const std::string& token) {
  RETURN_IF_ERROR(check_folder(folder));
  absl::StatusOr<ObjectPage> page = list_page(folder, token);
  if (!page.ok()) return annotate(page.status(), absl::StrCat("list ", url(), folder));
  return page;
}

absl::StatusOr<std::vector<std::string>> ObjectStore::list_folders(const std::string& folder) {
  RETURN_IF_ERROR(check_folder(folder));
  const std::string doing = absl::StrCat("list ", url(), folder);
  std::set<std::string> out;
  const auto add_folder_of = [&](const std::string& path) {
    const size_t slash = path.find('/', folder.size());
    if (slash != path.npos) out.insert(path.substr(0, slash + 1));
  };
  std::string token;
  do {
    const absl::StatusOr<ObjectPage> page = list_level(folder, token);
    if (!page.ok()) return annotate(page.status(), doing);
    for (const std::string& path : page->folders) add_folder_of(path);
    for (const ObjectEntry& object : page->objects) add_folder_of(object.key);
    if (out.size() > kMaxListedFolders) {
      return absl::ResourceExhaustedError(
          absl::StrCat(doing, ": it has over ", kMaxListedFolders, " folders"));
    }
    token = page->next;
  } while (!token.empty());
  return std::vector<std::string>(out.begin(), out.end());
}

absl::Status ObjectStore::remove(const std::vector<std::string>& keys) {
  if (keys.empty()) return absl::OkStatus();
  if (keys.size() > kMaxObjectsPerCall) {
    return absl::InvalidArgumentError(absl::StrCat("cannot delete ", keys.size(), " at once"));
  }
  for (const std::string& key : keys) RETURN_IF_ERROR(check_key(key));
  const std::string more = keys.size() > 1 ? absl::StrCat(" and ", keys.size() - 1, " more") : "";
  return annotate(remove_objects(keys), absl::StrCat("delete ", url(), keys.front(), more));
}

}  // namespace barnabas::storage
