// The schemas that describe schemas. Every validator has them built in, so a $ref needs no
// reference for one.

#pragma once

#include <string_view>

#include "schema/schema.h"

namespace barnabas::schema::json {

// The meta-schema of a draft or of one of its vocabularies. Null for any other `uri`.
//
// From draft 2019-09 on, a referrer can extend it through a dynamic anchor. Schemas with dynamic
// references cannot be compared, so it has those only if `may_be_extended`.
const Schema* find_meta_schema(std::string_view uri, bool may_be_extended);

}  // namespace barnabas::schema::json
