#include "broker/transaction/coordinator.h"

template class barnabas::coordinator::Runtime<barnabas::transaction::Machine>;
