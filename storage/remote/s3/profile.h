// A profile of the AWS tools, from their `credentials` and `config` files.

#pragma once

#include <map>
#include <string>
#include <string_view>

#include "common/config/text_file.h"

namespace barnabas::storage::s3 {

using Profile = std::map<std::string, std::string>;  // by key in lower case

inline constexpr Comments kProfileComments = {R"((?:^|\s)([#;].*))"};

// Takes the results of decode_text().
// A key in `credentials` wins over the same key in `config`. Lines that are no setting are skipped.
Profile parse_profile(const std::string& name, std::string_view credentials,
                      std::string_view config);

}  // namespace barnabas::storage::s3
