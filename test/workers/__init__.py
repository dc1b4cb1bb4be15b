"""The worker suite. README.md describes it."""
