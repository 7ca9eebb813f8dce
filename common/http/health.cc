#include "common/http/health.h"

#include <nlohmann/json.hpp>

namespace barnabas::http {

Response Health::response() const {
  using Json = nlohmann::ordered_json;
  Json body = {{"status", ok() ? "ok" : "unavailable"}, {"reasons", reasons_}};
  for (const auto& [name, value] : facts_) body[name] = value;
  return {ok() ? 200 : 503, "application/json",
          body.dump(-1, ' ', false, Json::error_handler_t::replace) + "\n"};
}

}  // namespace barnabas::http
