#include "schema/protobuf/linker.h"

#include <absl/strings/str_cat.h>

#include "common/status.h"
#include "common/utf8.h"
#include "schema/protobuf/features.h"
#include "schema/protobuf/option_value.h"
#include "schema/protobuf/rules.h"

namespace barnabas::schema::protobuf {
namespace {

bool has_entry_shape(const pb::DescriptorProto& proto) {
  if (proto.field_size() != 2 || proto.nested_type_size() > 0 || proto.enum_type_size() > 0 ||
      proto.extension_size() > 0 || proto.extension_range_size() > 0 ||
      proto.oneof_decl_size() > 0) {
    return false;
  }
  const auto is = [](const FieldProto& field, std::string_view name, int number) {
    return field.name() == name && field.number() == number &&
           field.label() == FieldProto::LABEL_OPTIONAL;
  };
  const FieldProto& key = proto.field(0);
  return is(key, "key", 1) && is(proto.field(1), "value", 2) && !key.has_type_name() &&
         key.type() != FieldProto::TYPE_FLOAT && key.type() != FieldProto::TYPE_DOUBLE &&
         key.type() != FieldProto::TYPE_BYTES;
}

void index_fields(Message& message) {
  std::ranges::stable_sort(message.fields, {}, &Field::number);
  for (const Field& field : message.fields) message.by_name.emplace(field.name, &field);
  for (Field& field : message.fields) {
    // A field whose JSON name is taken goes by its own name.
    const Field* owner = message.by_name.emplace(field.json_name, &field).first->second;
    if (owner != &field) field.json_name = field.name;
  }
  message.json_form = json_form_of(message);
}

class Linker {
 public:
  Linker(Source& source, Strictness strictness)
      : source_(source), is_strict_(strictness == Strictness::kNew) {}

  absl::StatusOr<Linked> run(FindImport find_import) && {
    pb::FileDescriptorProto& file = source_.file;
    types_->package = file.package();
    types_->is_edition = source_.is_edition();
    if (is_strict_) RETURN_IF_ERROR(check_features(source_));
    RETURN_IF_ERROR(add_imports(find_import));
    for (std::string_view name = file.package(); !name.empty();) {
      RETURN_IF_ERROR(add_symbol(file, {.name = std::string(name), .kind = Symbol::kPackage}));
      name.remove_suffix(std::min(name.size(), last_part(name).size() + 1));
    }
    RETURN_IF_ERROR(
        declare_scope(file, *file.mutable_message_type(), file.package(), types_->top_level));
    for (const auto& [proto, message] : messages_) RETURN_IF_ERROR(link_fields(*proto, *message));
    for (const Extension& extension : extensions_) RETURN_IF_ERROR(link_extension(extension));
    for (auto& service : *file.mutable_service()) RETURN_IF_ERROR(link_service(service));
    return Linked{std::move(types_), std::move(names_)};
  }

 private:
  using Part = Source::Part;
  struct Extension {
    FieldProto* proto;
    Field* field;
    std::string_view scope;
  };

  // For a rule that a stored schema may break.
  absl::Status refuse_new(const pb::Message& element, const std::string& cause,
                          Part::ErrorLocation part = Part::NAME) const {
    return is_strict_ ? source_.error(element, cause, part) : absl::OkStatus();
  }

  Features features_of(const auto& element) const {
    return own_features(source_, element.options().uninterpreted_option()).within(features_);
  }

  absl::Status add_imports(FindImport find_import) {
    const pb::FileDescriptorProto& file = source_.file;
    const absl::flat_hash_set<int> publics(file.public_dependency().begin(),
                                           file.public_dependency().end());
    absl::flat_hash_set<std::string_view> paths;
    for (int i = 0; i < file.dependency_size(); ++i) {
      const std::string& path = file.dependency(i);
      const Types* types = find_import(path);
      if (types != nullptr && paths.insert(path).second) {
        types_->imports.push_back({path, types, publics.contains(i)});
      } else if (is_strict_) {
        return source_.import_error(
            path, types != nullptr ? "is listed twice" : "is neither a reference nor built in");
      }
    }
    // Two imports may lead to different versions of one path. The nearest one counts.
    absl::flat_hash_map<std::string_view, const Types*> chosen;
    types_->files = {types_.get()};
    for (size_t i = 0; i < types_->files.size(); ++i) {
      for (const Import& import : types_->files[i]->imports) {
        if (!chosen.emplace(import.path, import.types).second) continue;
        types_->files.push_back(import.types);
        RETURN_IF_ERROR(import_symbols(import));
      }
    }
    names_.visible = {types_.get()};
    for (std::vector<const Types*> open = {types_.get()}; !open.empty();) {
      const Types* importer = open.back();
      open.pop_back();
      for (const Import& import : importer->imports) {
        const Types* types = chosen.at(import.path);
        const bool is_visible = import.is_public || importer == types_.get();
        if (is_visible && names_.visible.insert(types).second) open.push_back(types);
      }
    }
    for (const Import& import : types_->imports) {
      types_->extensions.insert(import.types->extensions.begin(), import.types->extensions.end());
      types_->named_extensions.insert(import.types->named_extensions.begin(),
                                      import.types->named_extensions.end());
    }
    return absl::OkStatus();
  }

  absl::Status import_symbols(const Import& import) {
    for (const Symbol& symbol : import.types->symbols) {
      const Symbol* first = names_.symbols.emplace(symbol.name, &symbol).first->second;
      const bool are_packages = first->kind == Symbol::kPackage && symbol.kind == Symbol::kPackage;
      if (first->file != symbol.file && !are_packages && is_strict_) {
        return source_.import_error(
            import.path, "defines " + excerpt(symbol.name) + ", and so does another import");
      }
    }
    return absl::OkStatus();
  }

  absl::Status add_symbol(const pb::Message& element, Symbol symbol) {
    if (symbol.name.size() > kMaxNameBytes ||
        std::cmp_greater_equal(std::ranges::count(symbol.name, '.'), kMaxNesting)) {
      const std::string cause = absl::StrCat("the name ", excerpt(symbol.name), " is over ",
                                             kMaxNameBytes, " bytes or ", kMaxNesting, " parts");
      return absl::ResourceExhaustedError(source_.error(element, cause).message());
    }
    symbol.file = types_.get();
    const Symbol& added = types_->symbols.emplace_back(std::move(symbol));
    const Symbol*& entry = names_.symbols[added.name];
    const Symbol* other = std::exchange(entry, &added);
    if (other == nullptr || (other->kind == Symbol::kPackage && added.kind == Symbol::kPackage)) {
      return absl::OkStatus();
    }
    const bool is_own = other->file == added.file;
    const std::string cause = absl::StrCat(
        excerpt(added.name), " is already defined", is_own ? "" : " in an import",
        added.kind == Symbol::kEnumValue ? "; enum values share the scope around their enum" : "");
    if (is_own && other->kind == Symbol::kMessage) {
      if (added.kind == Symbol::kMessage) return source_.error(element, cause);
      entry = other;
    }
    return refuse_new(element, cause);
  }

  // `Scope` is a file or a message.
  template <typename Scope>
  absl::Status declare_scope(Scope& proto, pb::RepeatedPtrField<pb::DescriptorProto>& messages,
                             std::string_view scope, std::vector<const Message*>& declared) {
    for (pb::DescriptorProto& nested : messages) {
      Message& message = types_->messages.emplace_back();
      declared.push_back(&message);
      RETURN_IF_ERROR(declare_message(nested, scope, message));
    }
    for (const auto& nested : proto.enum_type()) RETURN_IF_ERROR(declare_enum(nested, scope));
    for (FieldProto& extension : *proto.mutable_extension()) {
      Field& field = types_->own_extensions.emplace_back();
      extensions_.push_back({&extension, &field, scope});
      RETURN_IF_ERROR(add_symbol(extension, {.name = qualify(scope, extension.name()),
                                             .kind = Symbol::kExtension,
                                             .extension = &field}));
    }
    return absl::OkStatus();
  }

  absl::Status declare_message(pb::DescriptorProto& proto, std::string_view scope,
                               Message& message) {
    message.name = qualify(scope, proto.name());
    message.file = types_.get();
    RETURN_IF_ERROR(
        add_symbol(proto, {.name = message.name, .kind = Symbol::kMessage, .message = &message}));
    types_->messages_by_name.emplace(message.name, &message);
    messages_.emplace_back(&proto, &message);
    set_entry_origins(proto);
    if (proto.options().map_entry() || bool_option(proto.options(), "map_entry") == true) {
      message.is_map_entry = has_entry_shape(proto);
      if (!message.is_map_entry) {
        RETURN_IF_ERROR(refuse_new(proto, absl::StrCat("the map entry ", excerpt(message.name),
                                                       " needs just a key and a value, and the key "
                                                       "must be an integer, a bool or a string")));
      }
    }
    for (const auto& range : proto.extension_range()) {
      message.extension_ranges.emplace_back(range.start(), range.end());
    }
    std::ranges::sort(message.extension_ranges);
    if (is_strict_) RETURN_IF_ERROR(check_message(source_, proto));
    // The only feature that a message hands down.
    const std::optional<bool> outer =
        std::exchange(features_.has_unique_json_names, features_of(proto).has_unique_json_names);
    if (is_strict_ && *features_.has_unique_json_names)
      RETURN_IF_ERROR(check_json_names(source_, proto));
    RETURN_IF_ERROR(
        declare_scope(proto, *proto.mutable_nested_type(), message.name, message.nested));
    features_.has_unique_json_names = outer;
    return absl::OkStatus();
  }

  void set_entry_origins(const pb::DescriptorProto& proto) {
    if (proto.nested_type().empty()) return;
    absl::flat_hash_map<std::string_view, const FieldProto*> users;
    for (const FieldProto& field : proto.field()) users[field.type_name()] = &field;
    for (const pb::DescriptorProto& entry : proto.nested_type()) {
      const FieldProto* user = find_or_null(users, entry.name());
      if (user == nullptr || !entry.options().map_entry()) continue;
      source_.set_origin(entry, *user);
      for (const FieldProto& field : entry.field()) source_.set_origin(field, *user);
    }
  }

  absl::Status declare_enum(const pb::EnumDescriptorProto& proto, std::string_view scope) {
    Enum& type = types_->enums.emplace_back();
    type.name = qualify(scope, proto.name());
    type.is_closed = *features_of(proto).has_closed_enums;
    type.starts_with_zero = !proto.value().empty() && proto.value(0).number() == 0;
    for (const pb::EnumValueDescriptorProto& value : proto.value()) {
      type.numbers.emplace(value.name(), value.number());
      type.names.emplace(value.number(), value.name());
      // In a stored schema, a value must not hide a type.
      Symbol symbol{.name = qualify(scope, value.name()), .kind = Symbol::kEnumValue};
      if (is_strict_ || !names_.symbols.contains(symbol.name)) {
        RETURN_IF_ERROR(add_symbol(value, std::move(symbol)));
      }
    }
    if (is_strict_) RETURN_IF_ERROR(check_enum(source_, proto, type.is_closed));
    return add_symbol(proto, {.name = type.name, .kind = Symbol::kEnum, .enumeration = &type});
  }

  // Qualifies `name`. Returns null for an undefined type in a stored schema.
  absl::StatusOr<const Symbol*> resolve_type(const pb::Message& element, Part::ErrorLocation part,
                                             std::string& name, std::string_view scope) {
    const Symbol* symbol =
        name.size() > kMaxNameBytes + 1 ? nullptr : names_.resolve(name, scope, true);
    if (symbol == nullptr) {
      RETURN_IF_ERROR(refuse_new(element, "the type " + excerpt(name) + " is not defined", part));
      return symbol;
    }
    if (!names_.visible.contains(symbol->file)) {
      RETURN_IF_ERROR(refuse_new(
          element, "the file that defines " + excerpt(name) + " is not imported directly", part));
    }
    if (symbol->message == nullptr && part != Part::TYPE) {
      RETURN_IF_ERROR(refuse_new(element, excerpt(name) + " is not a message", part));
    }
    name = "." + symbol->name;
    return symbol;
  }

  absl::Status link_field(FieldProto& proto, std::string_view scope, bool is_in_map, Field& field) {
    if (proto.has_type_name()) {
      ASSIGN_OR_RETURN(const Symbol* symbol,
                       resolve_type(proto, Part::TYPE, *proto.mutable_type_name(), scope));
      if (symbol == nullptr) {
        Message& undefined = types_->messages.emplace_back();
        undefined.name = proto.type_name();
        field.message = &undefined;
      } else {
        field.message = symbol->message;
        field.enumeration = symbol->enumeration;
      }
      if (field.enumeration != nullptr) {
        proto.set_type(FieldProto::TYPE_ENUM);
      } else if (proto.type() != FieldProto::TYPE_GROUP) {
        proto.set_type(FieldProto::TYPE_MESSAGE);
      }
    }
    field.name = proto.name();
    field.json_name = proto.has_json_name() ? proto.json_name() : default_json_name(proto.name());
    if (!is_utf8(field.json_name)) field.json_name = field.name;
    field.number = proto.number();
    field.type = proto.type();
    if (proto.has_oneof_index() && !proto.proto3_optional()) field.oneof = proto.oneof_index();
    field.is_repeated = proto.label() == FieldProto::LABEL_REPEATED;
    const Features features = features_of(proto);
    if (*features.is_delimited && field.type == FieldProto::TYPE_MESSAGE && !field.is_map() &&
        !is_in_map) {
      field.type = FieldProto::TYPE_GROUP;
    }
    if (field.type == FieldProto::TYPE_STRING) field.utf8 = *features.utf8;
    field.is_packed = field.is_repeated && field.is_number() &&
                      bool_option(proto.options(), "packed").value_or(*features.is_packed);
    field.has_label = has_label(source_, proto) || (source_.is_edition() && field.oneof < 0);
    field.has_presence = has_label(source_, proto) || features.presence != Presence::kImplicit ||
                         field.oneof >= 0 || field.message != nullptr || proto.has_extendee();
    if (!is_strict_) return absl::OkStatus();
    if (source_.is_edition() && !is_in_map)
      RETURN_IF_ERROR(check_edition_field(source_, proto, field));
    return check_field(source_, proto, field, scope);
  }

  absl::Status link_fields(pb::DescriptorProto& proto, Message& message) {
    for (const auto& oneof : proto.oneof_decl()) message.oneofs.push_back(oneof.name());
    message.fields.reserve(proto.field_size());
    for (FieldProto& field_proto : *proto.mutable_field()) {
      Field& field = message.fields.emplace_back();
      RETURN_IF_ERROR(link_field(field_proto, message.name, message.is_map_entry, field));
      if (field_proto.label() == FieldProto::LABEL_REQUIRED ||
          (!field.is_repeated && features_of(field_proto).presence == Presence::kRequired)) {
        field.required_index = message.required_count++;
      }
    }
    index_fields(message);
    const Enum* mapped = message.is_map_entry ? message.fields[1].enumeration : nullptr;
    if (mapped != nullptr && !mapped->starts_with_zero) {
      return refuse_new(proto, "the enum in a map must start with 0", Part::TYPE);
    }
    return absl::OkStatus();
  }

  absl::Status link_extension(const Extension& extension) {
    FieldProto& proto = *extension.proto;
    Field& field = *extension.field;
    RETURN_IF_ERROR(link_field(proto, extension.scope, false, field));
    field.name = field.json_name = "[" + qualify(extension.scope, proto.name()) + "]";
    ASSIGN_OR_RETURN(
        const Symbol* symbol,
        resolve_type(proto, Part::EXTENDEE, *proto.mutable_extendee(), extension.scope));
    if (symbol == nullptr || symbol->message == nullptr) return absl::OkStatus();
    const std::string_view extended = symbol->message->name;
    if (is_strict_) RETURN_IF_ERROR(check_extension(source_, proto, *symbol->message));
    if (!types_->extensions.emplace(std::pair(extended, field.number), &field).second) {
      // Independent files may pick the same number, and protoc only warns about that.
      const Field*& other = types_->extensions.at(std::pair(extended, field.number));
      const Symbol* first = find_or_null(
          names_.symbols, std::string_view(other->name).substr(1, other->name.size() - 2));
      if (first != nullptr && first->file == types_.get()) {
        return refuse_new(proto, absl::StrCat("the number ", field.number, " is already used by ",
                                              excerpt(first->name)));
      }
      other = &field;
    }
    types_->named_extensions.emplace(std::pair(extended, std::string_view(field.name)), &field);
    return absl::OkStatus();
  }

  absl::Status link_service(pb::ServiceDescriptorProto& service) {
    const std::string& scope = types_->package;
    RETURN_IF_ERROR(
        add_symbol(service, {.name = qualify(scope, service.name()), .kind = Symbol::kService}));
    absl::flat_hash_set<std::string_view> methods;
    for (pb::MethodDescriptorProto& method : *service.mutable_method()) {
      if (!methods.insert(method.name()).second) {
        RETURN_IF_ERROR(refuse_new(method, excerpt(method.name()) + " is already defined"));
      }
      RETURN_IF_ERROR(
          resolve_type(method, Part::INPUT_TYPE, *method.mutable_input_type(), scope).status());
      RETURN_IF_ERROR(
          resolve_type(method, Part::OUTPUT_TYPE, *method.mutable_output_type(), scope).status());
    }
    return absl::OkStatus();
  }

  Source& source_;
  const bool is_strict_;
  Features features_ = file_features(source_);
  std::unique_ptr<Types> types_ = std::make_unique<Types>();
  Names names_;
  std::vector<std::pair<pb::DescriptorProto*, Message*>> messages_;
  std::vector<Extension> extensions_;
};

}  // namespace

const Symbol* Names::resolve(std::string_view name, std::string_view scope, bool is_type) const {
  const auto find = [&](std::string_view full_name) -> const Symbol* {
    const Symbol* symbol = find_or_null(symbols, full_name);
    if (symbol == nullptr) return nullptr;
    const bool is_a_type = symbol->kind == Symbol::kMessage || symbol->kind == Symbol::kEnum;
    return (is_type ? is_a_type : symbol->kind == Symbol::kExtension) ? symbol : nullptr;
  };
  if (name.starts_with('.')) return find(name.substr(1));
  const std::string_view first = name.substr(0, name.find('.'));
  const Symbol* hidden = nullptr;  // only for a stored schema or an error
  while (true) {
    const Symbol* start = find_or_null(symbols, qualify(scope, first));
    const Symbol* symbol = start == nullptr ? nullptr : find(qualify(scope, name));
    if (symbol != nullptr && visible.contains(symbol->file)) return symbol;
    if (hidden == nullptr) hidden = symbol;
    // The innermost match of the first part decides, even if it lacks the rest of the name.
    const bool decides = start != nullptr && first != name && start->kind <= Symbol::kService &&
                         visible.contains(start->file);
    if (decides || scope.empty()) return hidden;
    scope.remove_suffix(std::min(scope.size(), last_part(scope).size() + 1));
  }
}

absl::StatusOr<Linked> link(Source& source, FindImport find_import, Strictness strictness) {
  return Linker(source, strictness).run(find_import);
}

}  // namespace barnabas::schema::protobuf
