// The barnabas-broker daemon: reads the properties file and runs one BrokerProcess.

#pragma once

namespace barnabas::broker {

// Call it first in main(). Returns the exit code.
int run_daemon(int argc, char** argv);

}  // namespace barnabas::broker
