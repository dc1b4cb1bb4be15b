"""The conformance suites, one for each dialect."""
