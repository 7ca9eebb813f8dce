#include "metadata/rules/advertised.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <set>

#include "common/status.h"
#include "common/transport.h"

namespace barnabas::metadata {

namespace {

constexpr size_t kHostMax = 255;

absl::string_view to_absl(std::string_view text) { return {text.data(), text.size()}; }

std::vector<std::string> entries_of(std::string_view text) {
  std::vector<std::string> out;
  for (absl::string_view part : absl::StrSplit(to_absl(text), ',', absl::SkipWhitespace())) {
    out.emplace_back(absl::StripAsciiWhitespace(part));
  }
  return out;
}

absl::Status wrong(absl::string_view entry, const std::string& why) {
  return absl::InvalidArgumentError(
      absl::StrCat("Invalid value '", entry.substr(0, 200), "' for 'advertised.listeners': ", why));
}

// Removes duplicates: a broker registers a listener once for each of its network addresses.
std::vector<std::string> listener_names(const BrokerImage& broker) {
  std::vector<std::string> out;
  for (const ListenerAddress& one : broker.listeners) {
    if (std::find(out.begin(), out.end(), one.name) == out.end()) out.push_back(one.name);
  }
  return out;
}

bool is_host_char(char c) {
  return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '.' || c == '-' || c == '_' ||
         c == ':' || c == '%';
}

absl::Status check_endpoint(const std::string& entry, const Endpoint& at) {
  if (at.host.empty() || at.host == "0.0.0.0" || at.host == "::" || at.host == "*") {
    return wrong(entry, "no client can connect to that; name the host as clients see it.");
  }
  if (at.host.size() > kHostMax || !std::all_of(at.host.begin(), at.host.end(), is_host_char)) {
    return wrong(entry, "that cannot be the name or the address of a host.");
  }
  if (at.port == 0) return wrong(entry, "the port must be a number from 1 to 65535.");
  return absl::OkStatus();
}

absl::StatusOr<ListenerAddress> read_entry(const std::string& entry,
                                           const std::vector<std::string>& listeners) {
  const size_t scheme = entry.find("://");
  const bool is_named = scheme != std::string::npos;
  const auto at = parse_endpoint(is_named ? entry.substr(scheme + 3) : entry);
  if (!at.ok()) {
    return wrong(entry, "it is of the form NAME://HOST:PORT, as in PLAINTEXT://broker.lan:9092.");
  }
  RETURN_IF_ERROR(check_endpoint(entry, *at));
  const std::string known = absl::StrJoin(listeners, ", ");
  if (!is_named && listeners.size() != 1) {
    return wrong(entry, absl::StrCat("the broker has the listeners ", known, "; name one, as in ",
                                     listeners.empty() ? "NAME" : listeners[0], "://", entry, "."));
  }
  const std::string name = is_named ? entry.substr(0, scheme) : listeners[0];
  if (std::find(listeners.begin(), listeners.end(), name) == listeners.end()) {
    return wrong(entry, absl::StrCat("the broker has no listener of that name, only ", known, "."));
  }
  return ListenerAddress{name, at->host, at->port, ""};
}

}  // namespace

absl::StatusOr<std::string> checked_advertised(std::string_view text, const BrokerImage& broker) {
  const std::vector<std::string> listeners = listener_names(broker);
  std::set<std::string> seen;
  std::string out;
  for (const std::string& entry : entries_of(text)) {
    if (entry == "auto") {
      return wrong(entry,
                   "auto is allowed only in the broker's file. It applies where neither the file "
                   "nor a setting names an address: delete this setting to go back to the file.");
    }
    ASSIGN_OR_RETURN(const ListenerAddress address, read_entry(entry, listeners));
    if (!seen.insert(address.name).second) {
      return wrong(entry, absl::StrCat("the listener ", address.name, " is named twice."));
    }
    absl::StrAppend(&out, out.empty() ? "" : ",", address.name, "://",
                    to_string(Endpoint{address.host, address.port}));
  }
  if (out.empty()) return wrong(to_absl(text), "it names no address; delete the setting instead.");
  return out;
}

const std::string* advertised_setting(const Image& image, BrokerId broker) {
  const ConfigMap* own = image.configs(ResourceType::kBroker, std::to_string(broker.value()));
  if (own == nullptr) return nullptr;
  const auto found = own->find(std::string(kAdvertisedListeners));
  return found == own->end() ? nullptr : &found->second;
}

std::vector<ListenerAddress> read_advertised(std::string_view text) {
  std::vector<ListenerAddress> out;
  for (const std::string& entry : entries_of(text)) {
    const size_t scheme = entry.find("://");
    if (scheme == std::string::npos) continue;
    const auto at = parse_endpoint(entry.substr(scheme + 3));
    if (at.ok()) out.push_back({entry.substr(0, scheme), at->host, at->port, ""});
  }
  return out;
}

std::optional<ListenerAddress> advertised_address(const Image& image, BrokerId broker,
                                                  std::string_view listener) {
  const std::string* setting = advertised_setting(image, broker);
  if (setting == nullptr) return std::nullopt;
  for (ListenerAddress& address : read_advertised(*setting)) {
    if (address.name == listener) return std::move(address);
  }
  return std::nullopt;
}

}  // namespace barnabas::metadata
