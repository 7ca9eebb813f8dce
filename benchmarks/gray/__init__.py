"""The clusters and producers of measure_gray_faults.py. Importing this package puts the chaos suite on the path."""

import sys
from pathlib import Path

ROOT = Path(__file__).absolute().parents[2]
sys.path += [str(ROOT / folder) for folder in ("tests/chaos", "tests/harness", "deploy/cluster")]
