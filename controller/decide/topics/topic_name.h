// The checks of a new topic's name. Metric names replace "." by "_", so "a.b" and "a_b" cannot both
// exist.

#pragma once

#include <string>
#include <string_view>

#include "common/topic_names.h"
#include "controller/decide/rules/decided.h"
#include "metadata/image.h"

namespace barnabas::controller {

Failure check_topic_name(std::string_view name);
// Names that differ only in "." and "_" have the same key.
std::string collision_key(std::string_view name);
// The first existing topic with the key of `name`, or null.
const std::string* colliding_topic(const metadata::Image& image, std::string_view name);

}  // namespace barnabas::controller
