#include "cli/commands/topic/topic_file.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>
#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <set>
#include <sstream>
#include <utility>

#include "cli/output/json_text.h"
#include "client/operations/arguments.h"
#include "client/text/words.h"
#include "common/config/java_text.h"
#include "common/utf8.h"

namespace barnabas::cli {
namespace {

constexpr size_t kMaxTopicFileErrors = 50;
constexpr size_t kMaxDocuments = 100'000;
// Aliases can repeat and contain themselves, so the file's size does not bound the work.
constexpr int kMaxMergeDepth = 8;
constexpr size_t kMaxExpandedBytes = 4 * kMaxTopicFileBytes;

struct YamlField {
  YAML::Node key;
  YAML::Node value;
};
using YamlFields = std::map<std::string, YamlField>;

std::string quoted_word(const std::string& text) {
  return "'" + readable_utf8(cut_utf8(text, 80)) + "'";
}

// Remembers where the latest document starts.
struct DocumentStart final : YAML::EventHandler {
  void OnDocumentStart(const YAML::Mark& mark) override { at = mark; }
  void OnDocumentEnd() override {}
  void OnNull(const YAML::Mark&, YAML::anchor_t) override {}
  void OnAlias(const YAML::Mark&, YAML::anchor_t) override {}
  void OnScalar(const YAML::Mark&, const std::string&, YAML::anchor_t,
                const std::string&) override {}
  void OnSequenceStart(const YAML::Mark&, const std::string&, YAML::anchor_t,
                       YAML::EmitterStyle::value) override {}
  void OnSequenceEnd() override {}
  void OnMapStart(const YAML::Mark&, const std::string&, YAML::anchor_t,
                  YAML::EmitterStyle::value) override {}
  void OnMapEnd() override {}

  YAML::Mark at;
};

// At a stray ',', yaml-cpp 0.7 finds empty documents until the memory runs out. So count first.
std::vector<YAML::Node> load_documents(const std::string& text) {
  std::istringstream in(text);
  YAML::Parser parser(in);
  DocumentStart start;
  size_t count = 0;
  for (int previous = -1; parser.HandleNextDocument(start); previous = start.at.pos) {
    if (start.at.pos == previous) throw YAML::ParserException(start.at, "unexpected character");
    if (++count > kMaxDocuments) throw YAML::ParserException(start.at, "too many documents");
  }
  return YAML::LoadAll(text);
}

// yaml-cpp rejects the surrogate pairs that JSON libraries write for emoji. Outside double quotes
// they are plain text, so they are replaced only after that error.
std::vector<YAML::Node> load_json_or_yaml(const std::string& text) {
  try {
    return load_documents(text);
  } catch (const YAML::ParserException& error) {
    if (!error.msg.starts_with(YAML::ErrorMsg::INVALID_UNICODE)) throw;
    return load_documents(join_escaped_surrogates(text));
  }
}

// The first line with a typical artifact of editing or pasting, for which yaml-cpp's own message
// is obscure or names another line.
std::optional<std::string> find_artifact(const std::string& text) {
  const bool is_json = text.starts_with("{");
  int number = 0;
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    ++number;
    const absl::string_view content =
        line.substr(std::min(line.find_first_not_of(' '), line.size()));
    const auto found = [&](const char* what) { return absl::StrCat("line ", number, ": ", what); };
    if (absl::StartsWith(content, "```")) return found("remove the Markdown code fence");
    if (absl::StartsWith(content, "//")) return found("a comment starts with #, not //");
    if (absl::StrContains(content.substr(0, content.find('#')), "\xc2\xa0")) {
      return found("replace the no-break space (U+00A0) with a space");
    }
    if (!is_json && absl::StartsWith(content, "\t")) return found("indent with spaces, not tabs");
  }
  return std::nullopt;
}

class TopicFileReader {
 public:
  TopicFile read(const std::string& text) {
    try {
      for (const YAML::Node& document : load_json_or_yaml(text)) read_document(document);
    } catch (const YAML::Exception& error) {
      fail(error.mark, "invalid YAML: " + readable_utf8(error.msg));
    }
    if (!has_topics_ && out_.errors.empty()) {
      fail(YAML::Mark(), "the file has no 'topics:' list; write 'topics: []' for no topics");
    }
    if (out_.errors.empty()) return std::move(out_);
    if (auto artifact = find_artifact(text)) out_.errors.insert(out_.errors.begin(), *artifact);
    return std::move(out_);
  }

 private:
  void fail(const YAML::Mark& mark, const std::string& what) {
    if (out_.errors.size() == kMaxTopicFileErrors) return;
    out_.errors.push_back(absl::StrCat("line ", std::max(mark.line, 0) + 1, ": ", what));
  }

  void charge(const YAML::Node& node) {
    expanded_ += sizeof(std::string) + node.Scalar().size();
    if (expanded_ > kMaxExpandedBytes) {
      throw YAML::ParserException(node.Mark(), "aliases expand to too much data");
    }
  }

  // The entries of a map, with those of its `<<` merges where it has none of that name.
  YamlFields fields_of(const YAML::Node& map, int depth = 0) {
    YamlFields fields;
    for (const auto& entry : map) {
      charge(entry.first);
      if (!entry.first.IsScalar()) {
        fail(entry.first.Mark(), "a key must be a word");
      } else if (!fields.emplace(entry.first.Scalar(), YamlField{entry.first, entry.second})
                      .second) {
        fail(entry.first.Mark(), quoted_word(entry.first.Scalar()) + " is given twice");
      }
    }
    const auto merge = fields.extract("<<");
    if (merge.empty()) return fields;
    const auto add = [&](const YAML::Node& source) {
      charge(source);
      if (source.IsMap() && depth < kMaxMergeDepth)
        return fields.merge(fields_of(source, depth + 1));
      fail(merge.mapped().key.Mark(), "'<<' needs a map, and cannot refer to itself");
    };
    if (!merge.mapped().value.IsSequence()) {
      add(merge.mapped().value);
      return fields;
    }
    for (const auto& source : merge.mapped().value) add(source);
    return fields;
  }

  void fail_unknown(const YamlField& field, const std::vector<std::string>& known) {
    const std::string meant = client::nearest(field.key.Scalar(), known);
    fail(field.key.Mark(), absl::StrCat("unknown key ", quoted_word(field.key.Scalar()), "; ",
                                        meant.empty() ? "expected " + absl::StrJoin(known, ", ")
                                                      : "did you mean " + meant + "?"));
  }

  void read_document(const YAML::Node& document) {
    if (document.IsNull()) return;
    if (!document.IsMap()) return fail(document.Mark(), "expected 'topics:' and a list of topics");
    for (const auto& [key, field] : fields_of(document)) {
      if (key.starts_with("x-")) continue;  // a place for anchors
      if (key != "topics") {
        fail_unknown(field, {"topics"});
      } else if (!field.value.IsSequence()) {
        fail(field.key.Mark(), "'topics' must be a list whose items start with '- name:', or []");
      } else {
        has_topics_ = true;
        for (const auto& topic : field.value) read_topic(topic);
      }
    }
  }

  void read_topic(const YAML::Node& node) {
    if (!node.IsMap()) return fail(node.Mark(), "a topic must be a map with 'name:'");
    TopicSpec topic;
    topic.line = node.Mark().line + 1;
    for (const auto& [key, field] : fields_of(node)) {
      charge(field.value);
      if (key == "name") {
        topic.name = field.value.Scalar();
      } else if (key == "partitions") {
        topic.partitions = read_count(field);
      } else if (key == "replication_factor") {
        topic.replication_factor = read_count(field);
      } else if (key == "configs") {
        read_configs(field, topic);
      } else {
        fail_unknown(field, {"name", "partitions", "replication_factor", "configs"});
      }
    }
    if (topic.name.empty() || !is_utf8(topic.name)) {
      return fail(node.Mark(), "the topic needs a 'name', in ASCII");
    }
    // Kafka treats '.' and '_' as one character when it compares names.
    std::string key = topic.name;
    std::replace(key.begin(), key.end(), '.', '_');
    if (const auto [first, is_new] = lines_.emplace(key, topic.line); !is_new) {
      return fail(node.Mark(),
                  absl::StrCat("topic ", quoted_word(topic.name),
                               " has the same name as the one on line ", first->second));
    }
    out_.topics.push_back(std::move(topic));
  }

  std::optional<int32_t> read_count(const YamlField& field) {
    int32_t count = 0;
    if (absl::SimpleAtoi(field.value.Scalar(), &count) && count > 0) return count;
    fail(field.key.Mark(), absl::StrCat(field.key.Scalar(), " must be a positive integer, not ",
                                        quoted_word(field.value.Scalar())));
    return std::nullopt;
  }

  void read_configs(const YamlField& configs, TopicSpec& topic) {
    if (configs.value.IsNull()) return;
    if (!configs.value.IsMap()) {
      return fail(configs.key.Mark(), "'configs' must be a map, such as 'retention.ms: 60000'");
    }
    for (const auto& [key, field] : fields_of(configs.value)) {
      charge(field.value);
      std::vector<std::string> parts;
      bool plain = field.value.IsScalar() || field.value.IsSequence();
      if (field.value.IsScalar()) parts.push_back(field.value.Scalar());
      if (field.value.IsSequence()) {
        for (const auto& part : field.value) {
          charge(part);
          plain = plain && part.IsScalar();
          parts.push_back(part.Scalar());
        }
      }
      std::string value = absl::StrJoin(parts, ",");
      if (!plain) {
        fail(field.key.Mark(),
             quoted_word(key) + " needs a value; remove the line for the default");
      } else if (!is_utf8(key) || !is_utf8(value)) {
        fail(field.key.Mark(), quoted_word(key) + " is not UTF-8; save the file as UTF-8");
      }
      topic.configs[key] = client::without_unit(key, value);
    }
  }

  TopicFile out_;
  bool has_topics_ = false;
  std::map<std::string, int> lines_;
  size_t expanded_ = 0;
};

// Other YAML readers would take the name for a number, a date or a boolean.
bool name_needs_quotes(const std::string& name) {
  static const std::set<std::string> kWords = {"true", "false", "yes", "no",  "on",
                                               "off",  "y",     "n",   "null"};
  return name.empty() || !absl::ascii_isalpha(static_cast<unsigned char>(name[0])) ||
         kWords.contains(absl::AsciiStrToLower(name));
}

}  // namespace

TopicFile parse_topic_file(const std::string& text) {
  if (text.size() <= kMaxTopicFileBytes) return TopicFileReader().read(text);
  return {{}, {absl::StrCat("line 1: the file is larger than ", kMaxTopicFileBytes >> 20, " MiB")}};
}

std::string topics_yaml(const std::vector<TopicSpec>& topics) {
  if (topics.empty()) return "topics: []\n";
  YAML::Emitter out;
  out << YAML::BeginMap << YAML::Key << "topics" << YAML::Value << YAML::BeginSeq;
  for (const TopicSpec& topic : topics) {
    out << YAML::BeginMap << YAML::Key << "name" << YAML::Value;
    if (name_needs_quotes(topic.name)) out << YAML::DoubleQuoted;
    out << topic.name;
    if (topic.partitions) out << YAML::Key << "partitions" << YAML::Value << *topic.partitions;
    if (topic.replication_factor) {
      out << YAML::Key << "replication_factor" << YAML::Value << *topic.replication_factor;
    }
    if (!topic.configs.empty()) out << YAML::Key << "configs" << YAML::Value << topic.configs;
    out << YAML::EndMap;
  }
  out << YAML::EndSeq << YAML::EndMap;
  return std::string(out.c_str(), out.size()) + "\n";
}

std::string topics_json(const std::vector<TopicSpec>& topics) {
  std::vector<Json> items;
  for (const TopicSpec& topic : topics) {
    Json item{{"name", topic.name}};
    if (topic.partitions) item["partitions"] = *topic.partitions;
    if (topic.replication_factor) item["replication_factor"] = *topic.replication_factor;
    item["configs"] = topic.configs;
    items.push_back(item);
  }
  return json_text({{"topics", items}});
}

}  // namespace barnabas::cli
