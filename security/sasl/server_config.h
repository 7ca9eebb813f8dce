// Reads a node's SASL settings. As in Kafka, the most specific of these keys wins:
//
//   listener.name.LISTENER.MECHANISM.KEY     listener.name.LISTENER.KEY     KEY

#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "common/config/config_reader.h"
#include "security/sasl/settings.h"

namespace barnabas::sasl {

// Whether read_server_settings() reads, warns about or refuses this key.
bool is_server_key(std::string_view key);

// listener.name.LISTENER.MECHANISM.sasl.jaas.config
std::string jaas_key(const std::string& listener, Mechanism mechanism);

// `listeners` are the names of those that require SASL. The `authorization` header accepts the
// JAAS users of all of them and the tokens of the first that accepts any. If there is no such
// listener but `reads_header` is true, the keys without a prefix configure the header. A broker
// names the controller listener in `logs_in_at` if it logs in there.
ServerSettings read_server_settings(ConfigReader& reader, const std::vector<std::string>& listeners,
                                    bool reads_header, const std::string& logs_in_at = "");

}  // namespace barnabas::sasl
