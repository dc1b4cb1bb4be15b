"""The chaos test. README.md describes it."""
