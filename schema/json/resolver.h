// Finds the target of a $ref, in a schema's own text, its references or a meta-schema.

#pragma once

#include <absl/container/flat_hash_map.h>
#include <absl/status/statusor.h>

#include <deque>
#include <map>
#include <string>
#include <vector>

#include "schema/json/node.h"
#include "schema/json_value.h"
#include "schema/limits.h"

namespace barnabas::schema::json {

struct Document;

// A schema with its own base URI: the root of a document, or a subschema with an $id.
struct Resource {
  Document* document;
  const JsonValue* root;
  std::string uri;
  Draft draft;
  std::map<std::string, const JsonValue*> anchors = {};
  std::map<std::string, const JsonValue*> dynamic_anchors = {};  // $recursiveAnchor has no name
};

struct Document {
  const Resource* root = nullptr;
  absl::flat_hash_map<std::string, const Resource*> resources;  // by URI
  absl::flat_hash_map<std::string, const Schema*> references;   // by name and by URI
  bool has_dynamic_anchors = false;
};

// A subschema that is not compiled yet, or the compiled root of a reference.
struct Target {
  const JsonValue* value = nullptr;
  const Resource* resource = nullptr;
  const Graph* graph = nullptr;
};

class Resolver {
 public:
  // `root` outlives this object.
  absl::StatusOr<Target> add_document(const JsonValue& root,
                                      const std::vector<Reference>& references);
  // `value` is a child of a schema in `parent`.
  Target enter(const JsonValue& value, const Resource& parent) const;
  absl::StatusOr<Target> resolve(const std::string& reference, const Resource& from);

 private:
  absl::Status add_references(Document& document, const std::vector<Reference>& direct);
  absl::Status index(const JsonValue& value, Document& document, Resource* resource);
  absl::StatusOr<Target> load(const Schema& schema);
  absl::StatusOr<Target> follow(const std::string& fragment, const Resource& resource);
  absl::StatusOr<Target> follow(const std::string& fragment, const Schema& schema);
  const JsonValue* child(const JsonValue& parent, const std::string& key);
  absl::Status charge(size_t bytes);

  // Counts the bytes of the URIs that are built and of the references that are parsed again.
  StepBudget budget_{16 * kMaxSchemaBytes};
  std::deque<Document> documents_;
  std::deque<Resource> resources_;
  std::deque<JsonValue> texts_;
  absl::flat_hash_map<const Schema*, Target> loaded_;
  absl::flat_hash_map<const JsonValue*, const Resource*> resource_at_;
  // JsonValue::find() would take quadratic time for many references to many definitions.
  absl::flat_hash_map<const JsonValue*, std::map<std::string_view, const JsonValue*>> members_;
};

}  // namespace barnabas::schema::json
