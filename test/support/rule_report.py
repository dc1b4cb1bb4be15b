"""Runs the rules of a conformance suite. A rule is a function that raises an exception if it fails."""
import concurrent.futures
import traceback

from support.burrow_node import Checks


def failure_of(function, argument):
    """Empty if the check passes."""
    try:
        function(argument)
    except Exception:  # the remaining checks still run
        return traceback.format_exc(limit=-3)
    return ''


class Report(Checks):
    def note(self, function, failure, where=''):
        self.check(where + function.__name__.replace('_', ' '), not failure, failure)

    def run(self, function, argument):
        self.note(function, failure_of(function, argument))

    def run_rules(self, rules, new_client, where=''):
        """Four at a time, each with a client of its own."""
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            for rule, failure in zip(rules, pool.map(lambda one: failure_of(one, new_client()), rules)):
                self.note(rule, failure, where)
