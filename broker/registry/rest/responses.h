// The parts that the bodies of responses share.

#pragma once

#include <absl/functional/function_ref.h>

#include <string>

#include "broker/registry/rest/routes.h"

namespace barnabas::registry {

inline Reply reply(std::string body, Records records = {}) {
  return Decision<std::string>{std::move(body), std::move(records)};
}

// One page of a JSON array.
class Listing {
 public:
  Listing(const Environment& env, const Page& page)
      : page_(page), max_bytes_(env.limits.response_bytes) {}

  // Calls `json` only for an item on the page.
  void add(absl::FunctionRef<std::string()> json);
  void add_string(const std::string& text);
  void add_number(int32_t number);
  Reply finish() const;

 private:
  const Page page_;
  const size_t max_bytes_;
  size_t count_ = 0;
  std::string items_;
};

// Whether `deleted` and `deletedOnly` select it.
inline bool is_selected(const Arguments& arguments, bool is_deleted) {
  return is_deleted ? arguments.deleted : !arguments.deleted_only;
}

// The definition in the formats that the request asks for.
absl::StatusOr<Definition> formatted(const Environment& env, const Arguments& arguments,
                                     const Version& version);

// Starts an object with the subject, version and id.
JsonObject coordinates_of(const Version& version);
std::string version_json(const Version& version, const Definition& definition);

}  // namespace barnabas::registry
