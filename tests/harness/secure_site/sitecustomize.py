"""In secure mode, every Python process of a test imports this first."""

import os
import sys

import secure_clients

secure_clients.patch()
if "BARNABAS_SECURE" in os.environ and sys.orig_argv[-1].endswith(".demo"):
    import secure_examples

    secure_examples.patch()
