#include "schema/json/resolver.h"

#include <absl/container/flat_hash_set.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_replace.h>
#include <absl/strings/str_split.h>

#include "common/hex.h"
#include "common/status.h"
#include "schema/json/location.h"
#include "schema/json/meta_schemas.h"

namespace barnabas::schema::json {
namespace {

const std::string* string_at(const JsonValue& object, std::string_view key) {
  const JsonValue* value = object.find(key);
  return value && value->is(JsonValue::Kind::kString) ? &value->text : nullptr;
}

std::pair<std::string, std::string> split_fragment(const std::string& uri) {
  return absl::StrSplit(uri, absl::MaxSplits('#', 1));
}

}  // namespace

absl::Status Resolver::charge(size_t bytes) {
  if (budget_.take(bytes)) return absl::OkStatus();
  return absl::ResourceExhaustedError("resolving the references reads more than 16 MiB");
}

absl::StatusOr<Target> Resolver::add_document(const JsonValue& root,
                                              const std::vector<Reference>& references) {
  Document& document = documents_.emplace_back();
  RETURN_IF_ERROR(index(root, document, nullptr));
  RETURN_IF_ERROR(add_references(document, references));
  return Target{&root, document.root};
}

// Breadth first, so that a direct reference hides an indirect one of the same name.
absl::Status Resolver::add_references(Document& document, const std::vector<Reference>& direct) {
  absl::flat_hash_set<const Schema*> seen;
  std::vector<const std::vector<Reference>*> lists = {&direct};
  for (size_t i = 0; i < lists.size(); ++i) {
    for (const auto& [name, schema] : *lists[i]) {
      if (!schema || schema->type() != SchemaType::kJson) {
        return absl::InvalidArgumentError(
            absl::StrCat("the reference \"", excerpt(name), "\" is not a JSON Schema"));
      }
      RETURN_IF_ERROR(charge(8 + name.size()));
      document.references.emplace(name, schema.get());
      if (!seen.insert(schema.get()).second) continue;
      if (seen.size() > kMaxReferences) {
        return absl::ResourceExhaustedError(
            absl::StrCat("the schema has more than ", kMaxReferences, " references"));
      }
      lists.push_back(&graph_of(*schema).references);
    }
  }
  // Exact names come first. The versions of a schema often share an $id, so that comes last.
  for (const bool by_id : {false, true}) {
    for (const std::vector<Reference>* list : lists) {
      for (const auto& [name, schema] : *list) {
        const std::string uri = by_id ? graph_of(*schema).id
                                      : resolve_uri(document.root->uri, split_fragment(name).first);
        RETURN_IF_ERROR(charge(by_id ? uri.size() : document.root->uri.size()));
        document.references.emplace(uri, schema.get());
      }
    }
  }
  return absl::OkStatus();
}

absl::Status Resolver::index(const JsonValue& value, Document& document, Resource* resource) {
  const std::string* declared = string_at(value, "$schema");
  const Draft inherited = resource ? resource->draft : Draft::k7;
  Draft draft = declared ? draft_named(*declared).value_or(inherited) : inherited;
  const std::string* id = string_at(value, draft == Draft::k4 ? "id" : "$id");
  if (resource && draft <= Draft::k7 && value.find("$ref")) id = nullptr;
  const auto [address, fragment] = split_fragment(id ? *id : "");
  if (!resource || !address.empty()) {
    const std::string base = resource ? resource->uri : "";
    RETURN_IF_ERROR(charge(base.size() + address.size()));
    resource =
        &resources_.emplace_back(Resource{&document, &value, resolve_uri(base, address), draft});
    if (!document.root) document.root = resource;
    document.resources.emplace(resource->uri, resource);
    resource_at_[&value] = resource;
  }
  draft = resource->draft;

  if (!fragment.empty()) resource->anchors.emplace(fragment, &value);
  if (const std::string* name = string_at(value, "$anchor"); name && draft >= Draft::k2019) {
    resource->anchors.emplace(*name, &value);
  }
  if (const std::string* name = string_at(value, "$dynamicAnchor"); name && draft == Draft::k2020) {
    resource->anchors.emplace(*name, &value);
    resource->dynamic_anchors.emplace(*name, &value);
  }
  if (draft == Draft::k2019 && resource->root == &value) {
    const JsonValue* recursive = value.find("$recursiveAnchor");
    if (recursive && recursive->is_true()) resource->dynamic_anchors.emplace("", &value);
  }
  document.has_dynamic_anchors |= !resource->dynamic_anchors.empty();

  for (const JsonMember& member : value.members) {
    const Spelling* spelling = find_spelling(member, draft);
    if (!spelling) continue;
    if (spelling->shape == Shape::kSchema) {
      RETURN_IF_ERROR(index(member.value, document, resource));
    } else if (spelling->shape == Shape::kSchemaList) {
      for (const JsonValue& item : member.value.items) {
        RETURN_IF_ERROR(index(item, document, resource));
      }
    } else if (spelling->shape == Shape::kSchemaMap) {
      for (const JsonMember& entry : member.value.members) {
        RETURN_IF_ERROR(index(entry.value, document, resource));
      }
    }
  }
  return absl::OkStatus();
}

Target Resolver::enter(const JsonValue& value, const Resource& parent) const {
  const auto found = resource_at_.find(&value);
  return {&value, found == resource_at_.end() ? &parent : found->second};
}

absl::StatusOr<Target> Resolver::resolve(const std::string& reference, const Resource& from) {
  const auto [address, fragment] = split_fragment(reference);
  if (address.empty()) return follow(fragment, from);
  RETURN_IF_ERROR(charge(from.uri.size() + address.size()));
  const std::string uri = resolve_uri(from.uri, address);
  const Document& document = *from.document;
  if (const auto own = document.resources.find(uri); own != document.resources.end()) {
    return follow(fragment, *own->second);
  }
  // Some users name a reference after the whole value of $ref.
  for (const std::string* name : {&address, &reference, &uri}) {
    const auto found = document.references.find(*name);
    if (found != document.references.end()) return follow(fragment, *found->second);
  }
  if (const Schema* meta = find_meta_schema(uri, document.has_dynamic_anchors)) {
    return follow(fragment, *meta);
  }
  return absl::InvalidArgumentError("no reference has this name, and URLs are never fetched");
}

absl::StatusOr<Target> Resolver::follow(const std::string& fragment, const Schema& schema) {
  if (fragment.empty()) return Target{.graph = &graph_of(schema)};
  ASSIGN_OR_RETURN(const Target root, load(schema));
  return follow(fragment, *root.resource);
}

// A pointer may lead to any part of a reference's text, but its graph has only what it uses itself.
absl::StatusOr<Target> Resolver::load(const Schema& schema) {
  if (const auto found = loaded_.find(&schema); found != loaded_.end()) return found->second;
  // The tree is several times larger than the text.
  RETURN_IF_ERROR(charge(4 * schema.text().size()));
  ASSIGN_OR_RETURN(texts_.emplace_back(), parse_json(schema.text()));
  ASSIGN_OR_RETURN(const Target root, add_document(texts_.back(), graph_of(schema).references));
  return loaded_[&schema] = root;
}

absl::StatusOr<Target> Resolver::follow(const std::string& fragment, const Resource& resource) {
  const std::string path = percent_decode(fragment);
  Target target{resource.root, &resource};
  if (path.empty()) return target;
  if (!path.starts_with('/')) {
    const auto anchor = resource.anchors.find(path);
    if (anchor == resource.anchors.end()) return absl::InvalidArgumentError("no such anchor");
    return Target{anchor->second, &resource};
  }
  for (const absl::string_view step : absl::StrSplit(absl::string_view(path).substr(1), '/')) {
    const JsonValue* next =
        child(*target.value, absl::StrReplaceAll(step, {{"~1", "/"}, {"~0", "~"}}));
    if (!next) return absl::InvalidArgumentError("the target does not exist");
    target = enter(*next, *target.resource);
  }
  return target;
}

const JsonValue* Resolver::child(const JsonValue& parent, const std::string& key) {
  if (size_t place = 0; absl::SimpleAtoi(key, &place) && place < parent.items.size()) {
    return &parent.items[place];
  }
  auto& members = members_[&parent];
  if (members.empty()) {
    for (const JsonMember& member : parent.members) members[member.key] = &member.value;
  }
  const auto found = members.find(key);
  return found == members.end() ? nullptr : found->second;
}

}  // namespace barnabas::schema::json
