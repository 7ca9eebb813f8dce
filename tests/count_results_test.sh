#!/bin/sh
# py_test does not work with this Bazel.
python3 -B tests/count_results_test.py && exec python3 -B tests/part_results_test.py
