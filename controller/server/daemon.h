// The barnabas-controller daemon: reads the properties file and runs one ControllerProcess.

#pragma once

namespace barnabas::controller {

// Call it first in main(). Returns the exit code.
int run_daemon(int argc, char** argv);

}  // namespace barnabas::controller
