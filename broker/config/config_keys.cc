#include "broker/config/config_keys.h"

#include <utility>

#include "common/config/foreign_keys.h"
#include "common/tls/config.h"
#include "metadata/settings/config_keys.h"
#include "security/sasl/server_config.h"

namespace barnabas::broker {
namespace {

// The readers of TLS and SASL classify their own keys, which may have a listener's prefix.
bool is_tls_or_sasl_key(std::string_view key) {
  return sasl::is_server_key(key) || tls::is_config_key(key);
}

}  // namespace

KeyKind kind_of(std::string_view key) {
  if (metadata::find_static_broker_key(key) != nullptr && !is_tls_or_sasl_key(key)) {
    return KeyKind::kEffective;
  }
  for (const OtherUnit& unit : kOtherUnits) {
    if (unit.key == key) return KeyKind::kTopicDefault;
  }
  if (const ConfigKey* known = metadata::find_broker_key(key)) {
    return known->has_effect ? KeyKind::kTopicDefault : KeyKind::kWarned;
  }
  if (metadata::find_controller_key(key) != nullptr) return KeyKind::kWarned;
  switch (foreign_key(key)) {
    case ForeignKey::kNotNeeded:
      return KeyKind::kNotNeeded;
    case ForeignKey::kUnsupported:
      return KeyKind::kWarned;
    case ForeignKey::kRefused:
      return KeyKind::kNotHere;
    case ForeignKey::kNone:
      break;
  }
  return KeyKind::kUnknown;
}

std::vector<std::string> all_key_names() {
  std::vector<std::string> out;
  for (const ConfigKey& key : metadata::static_broker_keys()) {
    if (!is_tls_or_sasl_key(key.name)) out.emplace_back(key.name);
  }
  for (const OtherUnit& unit : kOtherUnits) out.emplace_back(unit.key);
  for (std::string& name : foreign_key_names()) out.push_back(std::move(name));
  for (const ConfigKey& key : metadata::broker_keys()) out.emplace_back(key.name);
  for (const ConfigKey& key : metadata::controller_keys()) out.emplace_back(key.name);
  return out;
}

}  // namespace barnabas::broker
