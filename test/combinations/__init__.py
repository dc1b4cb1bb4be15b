"""The combination test. README.md describes it."""
