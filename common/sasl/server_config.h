// Reads a node's SASL settings. As in Kafka, the most specific of these keys wins:
//
//   listener.name.LISTENER.MECHANISM.KEY     listener.name.LISTENER.KEY     KEY

#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "common/config/config_reader.h"
#include "common/sasl/settings.h"

namespace barnabas::sasl {

// Whether read_server_settings() reads, warns about or refuses this key.
bool is_server_key(std::string_view key);

// `listeners` are the names of those that require SASL. The `authorization` header accepts the
// JAAS users of all of them and the tokens of the first that accepts any. If there is no such
// listener but `reads_header` is true, the keys without a prefix configure the header.
ServerSettings read_server_settings(ConfigReader& reader, const std::vector<std::string>& listeners,
                                    bool reads_header);

}  // namespace barnabas::sasl
