#include "client/connection/security_settings.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_replace.h>

#include "common/status.h"
#include "security/sasl/client_security.h"

namespace barnabas::client {

absl::Status take_security_settings(std::vector<std::pair<std::string, std::string>>& properties,
                                    ConnectionSettings& settings) {
  sasl::ClientSecurity read{settings.protocol, settings.controller_protocol, settings.tls,
                            settings.sasl};
  RETURN_IF_ERROR(sasl::take_client_security(properties, read));
  settings.protocol = read.protocol;
  settings.controller_protocol = read.controller_protocol;
  settings.tls = std::move(read.tls);
  settings.sasl = std::move(read.sasl);
  return absl::OkStatus();
}

std::string properties_line(const std::string& key, const std::string& value) {
  const auto escape = [](const std::string& text) {
    return absl::StrReplaceAll(
        text, {{"\\", "\\\\"}, {"\n", "\\n"}, {"\r", "\\r"}, {"\t", "\\t"}, {"\f", "\\f"}});
  };
  return absl::StrCat(absl::StrReplaceAll(escape(key), {{" ", "\\ "}, {"=", "\\="}, {":", "\\:"}}),
                      value.starts_with(' ') ? "=\\" : "=", escape(value), "\n");
}

}  // namespace barnabas::client
