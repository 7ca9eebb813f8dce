#include "common/config/service_variables.h"

#include <re2/re2.h>

namespace barnabas {

std::vector<std::string> without_service_variables(std::vector<std::string> environment) {
  const RE2 injected(R"(\w+_(SERVICE_HOST=.*|SERVICE_PORT(_\w+)?=\d+|PORT=(tcp|udp|sctp)://.*|)"
                     R"(PORT_\d+_(TCP|UDP|SCTP)(_ADDR|_PORT|_PROTO)?=.*))");
  std::erase_if(environment,
                [&](const std::string& variable) { return RE2::FullMatch(variable, injected); });
  return environment;
}

}  // namespace barnabas
