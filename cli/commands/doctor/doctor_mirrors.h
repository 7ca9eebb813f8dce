// Names the mirrors that report no problem, and yet may lack topics or group offsets.

#pragma once

#include <vector>

#include "cli/commands/doctor/doctor_advice.h"
#include "cli/framework/client_names.h"

namespace barnabas::cli {

std::vector<Advice> advise_mirrors(AdminClient& client);

}  // namespace barnabas::cli
