"""Helpers for the Python tests. test/README.md lists the ones that most tests need."""
