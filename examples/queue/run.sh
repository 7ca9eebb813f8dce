#!/bin/bash
# Installs and starts what this example needs, runs demo.py, and stops everything again.
exec "$(dirname "${BASH_SOURCE[0]}")/../scaffold/launch.sh" queue
