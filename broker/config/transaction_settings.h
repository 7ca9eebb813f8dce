#pragma once

#include "metadata/broker_settings.h"

namespace barnabas::broker {
using metadata::TransactionSettings;
}
