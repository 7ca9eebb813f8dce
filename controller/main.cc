#include "controller/server/daemon.h"

int main(int argc, char** argv) { return barnabas::controller::run_daemon(argc, argv); }
