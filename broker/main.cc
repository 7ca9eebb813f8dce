#include "broker/server/daemon.h"

int main(int argc, char** argv) { return barnabas::broker::run_daemon(argc, argv); }
