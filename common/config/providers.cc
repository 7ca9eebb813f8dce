#include "common/config/providers.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>
#include <re2/re2.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <optional>

#include "common/config/config_reader.h"
#include "common/config/service_variables.h"
#include "common/status.h"

namespace barnabas {
namespace {

constexpr char kProvidersKey[] = "config.providers";

struct Provider {
  std::string class_name;
  std::vector<std::string> allowed_paths;  // empty: all
  std::string allowed_variables;           // a regular expression
};
using Providers = std::map<std::string, Provider>;

// ${provider:key} or ${provider:path:key}
struct Placeholder {
  std::string provider;
  std::string path;
  std::string key;
};

std::optional<Placeholder> parse_placeholder(const std::string& inside) {
  const std::vector<std::string> parts = absl::StrSplit(inside, absl::MaxSplits(':', 2));
  if (parts.size() == 1) return std::nullopt;
  return Placeholder{parts.front(), parts.size() == 3 ? parts[1] : "", parts.back()};
}

Providers declared_providers(const ConfigReader& reader) {
  Providers out;
  for (const std::string& name : reader.list(kProvidersKey)) {
    const std::string prefix = absl::StrCat(kProvidersKey, ".", name, ".");
    out[name] = {reader.text(prefix + "class", ""), reader.list(prefix + "param.allowed.paths"),
                 reader.text(prefix + "param.allowlist.pattern", ".*")};
  }
  return out;
}

// By their names, as in Kafka: a symbolic link may lead elsewhere, as those of Kubernetes do.
bool is_below(const std::filesystem::path& path, const std::filesystem::path& directory) {
  const auto rest = path.lexically_normal().lexically_relative(directory.lexically_normal());
  return !rest.empty() && *rest.begin() != "..";
}

absl::StatusOr<std::string> read_provided_file(const Provider& provider, const std::string& path) {
  if (!provider.allowed_paths.empty() &&
      std::ranges::none_of(provider.allowed_paths,
                           [&](const std::string& allowed) { return is_below(path, allowed); })) {
    return absl::PermissionDeniedError(path + " is not in the provider's allowed.paths");
  }
  std::vector<ConfigFinding> findings;
  std::string text = read_whole_file(path, findings);
  RETURN_IF_ERROR(first_errors(findings));
  return text;
}

absl::StatusOr<std::string> value_in_file(const Provider& provider, const Placeholder& wanted) {
  ASSIGN_OR_RETURN(const std::string text, read_provided_file(provider, wanted.path));
  std::vector<ConfigFinding> findings;  // they quote lines, which are secrets
  const Properties file = Properties::parse_all(text, wanted.path, findings, /*any_keys=*/true);
  if (!findings.empty()) {
    return absl::InvalidArgumentError(
        absl::StrCat(wanted.path, ":", findings[0].line,
                     " is cut, is not KEY=VALUE or is not UTF-8; correct it and save it as UTF-8"));
  }
  const Properties::Entry* const entry = file.find(wanted.key);
  if (entry == nullptr) return absl::NotFoundError(wanted.path + " has no key " + wanted.key);
  return entry->value;
}

absl::StatusOr<std::string> value_of(const Provider& provider, const Placeholder& wanted) {
  if (provider.class_name.ends_with(".EnvVarConfigProvider")) {
    if (!wanted.path.empty()) return absl::InvalidArgumentError("this provider takes no path");
    if (!RE2::FullMatch(wanted.key, RE2(provider.allowed_variables, RE2::Quiet))) {
      return absl::PermissionDeniedError("it does not match the provider's allowlist.pattern");
    }
    const char* const value = std::getenv(wanted.key.c_str());
    if (value == nullptr) return absl::NotFoundError("the variable is not set");
    return std::string(value);
  }
  const bool is_file = provider.class_name.ends_with(".FileConfigProvider");
  if (!is_file && !provider.class_name.ends_with(".DirectoryConfigProvider")) {
    return absl::UnimplementedError(
        absl::StrCat("Barnabas cannot load Java plugins. Set ", kProvidersKey, ".", wanted.provider,
                     ".class to org.apache.kafka.common.config.provider.FileConfigProvider, "
                     "DirectoryConfigProvider or EnvVarConfigProvider"));
  }
  if (wanted.path.empty()) {
    return absl::InvalidArgumentError(absl::StrCat("write ${", wanted.provider, ":PATH:KEY}"));
  }
  if (is_file) return value_in_file(provider, wanted);
  if (wanted.key.find('/') != std::string::npos) {
    return absl::InvalidArgumentError("the key must be the name of a file in that directory");
  }
  return read_provided_file(provider, wanted.path + "/" + wanted.key);
}

// A value that a provider gave is not searched again.
std::string resolve_value(const Providers& providers, const std::string& key,
                          const std::string& text, ConfigReader& reader) {
  std::string out;
  size_t copied = 0;
  for (size_t begin = text.find("${"); begin != std::string::npos;
       begin = text.find("${", std::max(begin + 2, copied))) {
    const size_t end = text.find('}', begin);
    const std::string inside = text.substr(begin + 2, end - (begin + 2));
    const std::optional<Placeholder> wanted = parse_placeholder(inside);
    const auto provider = providers.find(wanted.has_value() ? wanted->provider : inside);
    if (provider == providers.end()) {
      if (!wanted.has_value() || end == std::string::npos) continue;
      const std::string cause = "config.providers does not name the provider of a ${...}";
      if (is_secret(key)) {
        reader.fail_hidden(key, cause + ". Declare the provider");
      } else {
        reader.warn(key, "NOT ENFORCED: " + cause + ", so the placeholder's own text is the value");
      }
      continue;
    }
    if (!wanted.has_value() || end == std::string::npos) {
      reader.fail_hidden(
          key, absl::StrCat("a placeholder of ", provider->first, " lacks its key or its final }"));
      continue;
    }
    const absl::StatusOr<std::string> value = value_of(provider->second, *wanted);
    if (!value.ok()) {
      reader.fail_hidden(key,
                         absl::StrCat("${", inside, "} has no value: ", value.status().message()));
    }
    absl::StrAppend(&out, text.substr(copied, begin - copied), value.value_or(""));
    copied = end + 1;
  }
  return out + text.substr(copied);
}

}  // namespace

void resolve_providers(Properties& properties, std::vector<ConfigFinding>& errors) {
  const Properties written = properties;
  ConfigReader reader(written);
  const Providers providers = declared_providers(reader);
  for (auto [key, entry] : written.entries()) {
    if (key == kProvidersKey || key.starts_with(absl::StrCat(kProvidersKey, "."))) {
      properties.erase(key);
    } else if (entry.value.find("${") != std::string::npos) {
      entry.value = resolve_value(providers, key, entry.value, reader);
      properties.put(key, std::move(entry));
    }
  }
  // The reader begins with the warnings that the file had.
  for (size_t i = written.warnings().size(); i < reader.findings().size(); ++i) {
    const ConfigFinding& finding = reader.findings()[i];
    finding.is_error ? errors.push_back(finding) : properties.add_warning(finding);
  }
}

absl::StatusOr<Properties> load_settings(const std::string& path,
                                         const std::vector<std::string>& environment,
                                         std::vector<std::string>& remarks) {
  Properties properties("the environment");
  if (!path.empty()) {
    ASSIGN_OR_RETURN(properties, Properties::read_file(path));
  }
  remarks = properties.take_environment(without_service_variables(environment));
  std::vector<ConfigFinding> errors;
  resolve_providers(properties, errors);
  RETURN_IF_ERROR(first_errors(errors));
  return properties;
}

absl::StatusOr<Properties> load_client_settings(const std::string& path) {
  if (path.empty()) return Properties::read_file(path);  // fails
  std::vector<std::string> remarks;
  return load_settings(path, {}, remarks);
}

}  // namespace barnabas
