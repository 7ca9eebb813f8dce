#include "broker/share/state/coordinator.h"

template class barnabas::coordinator::Runtime<barnabas::share::Machine>;
