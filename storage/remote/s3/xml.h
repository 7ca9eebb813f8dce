// The XML of S3 and STS responses, as a tree without attributes.

#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace barnabas::storage::s3 {

inline constexpr size_t kMaxXmlDepth = 16;
inline constexpr size_t kMaxXmlElements = 50'000;  // a page of 1,000 objects has about 10,000

struct Element {
  std::string name;
  std::string text = {};
  std::vector<Element> children = {};

  // The first child with this name, or an empty element.
  const Element& operator[](std::string_view child) const;
};

// Nothing: malformed, cut off, above a limit, or with a document type, which could define entities.
std::optional<Element> parse_xml(std::string_view text);

}  // namespace barnabas::storage::s3
