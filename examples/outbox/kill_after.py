"""Runs a script and kills it with SIGKILL when it logs a given message.

    kill_after.py MESSAGE SCRIPT ARGUMENT...
"""

import logging
import os
import runpy
import signal
import sys

_, message, *sys.argv = sys.argv


class Killer(logging.StreamHandler):  # type: ignore[type-arg]
    def emit(self, record: logging.LogRecord) -> None:
        super().emit(record)
        if record.getMessage() == message:
            os.kill(os.getpid(), signal.SIGKILL)


logging.basicConfig(level=logging.INFO, handlers=[Killer()])
runpy.run_path(sys.argv[0], run_name="__main__")
