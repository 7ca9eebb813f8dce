#include "storage/remote/s3/xml.h"

#include <expat.h>

#include <algorithm>
#include <climits>
#include <memory>
#include <utility>

namespace barnabas::storage::s3 {
namespace {

struct TreeBuilder {
  XML_Parser parser;
  std::vector<Element> open = {{""}};  // the first holds the root
  size_t elements = 0;

  static void on_start(void* context, const char* name, const char** /*attributes*/) {
    TreeBuilder& self = *static_cast<TreeBuilder*>(context);
    self.open.push_back({name});
    if (self.open.size() - 1 > kMaxXmlDepth || ++self.elements > kMaxXmlElements) {
      XML_StopParser(self.parser, XML_FALSE);
    }
  }

  static void on_end(void* context, const char* /*name*/) {
    TreeBuilder& self = *static_cast<TreeBuilder*>(context);
    Element closed = std::move(self.open.back());
    self.open.pop_back();
    self.open.back().children.push_back(std::move(closed));
  }

  static void on_text(void* context, const char* text, int size) {
    static_cast<TreeBuilder*>(context)->open.back().text.append(text, static_cast<size_t>(size));
  }

  static void on_doctype(void* context, const char*, const char*, const char*, int) {
    XML_StopParser(static_cast<TreeBuilder*>(context)->parser, XML_FALSE);
  }
};

}  // namespace

const Element& Element::operator[](std::string_view child) const {
  static const Element kAbsent{""};
  const auto found = std::ranges::find(children, child, &Element::name);
  return found == children.end() ? kAbsent : *found;
}

std::optional<Element> parse_xml(std::string_view text) {
  const std::unique_ptr<XML_ParserStruct, void (*)(XML_Parser)> parser(XML_ParserCreate("UTF-8"),
                                                                       XML_ParserFree);
  if (parser == nullptr || text.size() > INT_MAX) return std::nullopt;
  TreeBuilder tree{parser.get()};
  XML_SetUserData(tree.parser, &tree);
  XML_SetElementHandler(tree.parser, TreeBuilder::on_start, TreeBuilder::on_end);
  XML_SetCharacterDataHandler(tree.parser, TreeBuilder::on_text);
  XML_SetStartDoctypeDeclHandler(tree.parser, TreeBuilder::on_doctype);
  if (XML_Parse(tree.parser, text.data(), static_cast<int>(text.size()), XML_TRUE) !=
      XML_STATUS_OK) {
    return std::nullopt;
  }
  return std::move(tree.open.front().children.front());
}

}  // namespace barnabas::storage::s3
