"""Runs the cases of a script, or only those that its command line names."""
import sys
import traceback

from support.burrow_node import Checks


def selected(quick, full=(), arguments=None):
    """The named cases, or else `full` with --full and `quick` without. Exits with 2 if a name matches no case."""
    arguments = sys.argv[1:] if arguments is None else arguments
    known = {case.__name__: case for case in (*quick, *full)}
    names = [word for word in arguments if not word.startswith('--')]
    for name in names:
        if name not in known:
            print(f"no case is named '{name}'; the cases are: {' '.join(known)}", file=sys.stderr)
            sys.exit(2)
    return [known[name] for name in names] or list(full if '--full' in arguments else quick)


def run_cases(quick, full=()):
    """Calls each selected case with a Checks, and returns the exit status. An exception fails only its own case."""
    checks = Checks()
    for case in selected(quick, full):
        try:
            case(checks)
        except Exception:
            checks.check(case.__name__, False, traceback.format_exc())
    return checks.finish()
