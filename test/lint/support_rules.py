"""The rules of tidy.py that keep the Python tests on the package test/support."""
import ast
import re

PACKAGES = re.compile(r'^\s*from (support|chaos|combinations|conformance|workers)\b', re.M)
# The package itself, and the benchmarks and tools, which also drive other programs.
OWN_HELPERS = ('test/support/', 'test/bench/', 'test/lint/', 'test/mutations/')
CLI, WAIT = 'use support/cli_run.py', 'use support/waiting.py'
CHECK, HTTP = 'use Checks or support/assertions.py', 'use Client of support/burrow_node.py'
NAMES = {'burrow': CLI, 'cli': CLI, 'wait': WAIT, 'until': WAIT, 'eventually': WAIT, 'Checks': CHECK, 'Failed': CHECK,
         'eq': CHECK, 'that': CHECK, 'check_equal': CHECK, 'Node': 'use Node of support/burrow_node.py'}
EXCEPTIONS = {
    ('test/combinations/deployment.py', WAIT),  # backs off, and reports the last problem that it found
    ('test/node/keys_after_removal_test.py', HTTP),  # sends several requests before it reads a response
}


def calls_in(node):
    return {ast.unparse(call.func) for call in ast.walk(node) if isinstance(call, ast.Call)}


def polls_its_argument(function):
    """Whether the function has a loop of the form `while not parameter(): ... time.sleep()`."""
    parameters = {argument.arg for argument in function.args.args}
    for loop in ast.walk(function):
        if isinstance(loop, ast.While) and isinstance(loop.test, ast.UnaryOp):
            if calls_in(loop.test) & parameters and 'time.sleep' in calls_in(loop):
                return True
    return False


def copies(tree):
    """(line, what it is, what to use instead)"""
    for node in tree.body:
        if isinstance(node, (ast.FunctionDef, ast.ClassDef)) and node.name in NAMES:
            yield node.lineno, f'another {node.name}', NAMES[node.name]
    for node in ast.walk(tree):
        if isinstance(node, ast.FunctionDef) and polls_its_argument(node):
            yield node.lineno, 'another polling function', WAIT
        elif isinstance(node, ast.Call) and isinstance(node.func, ast.Attribute):
            if node.func.attr in ('HTTPConnection', 'HTTPSConnection', 'urlopen'):
                yield node.lineno, 'another HTTP client', HTTP
            elif node.func.attr == 'run' and re.match(r'subprocess\.run\(\[BINARY\b.*capture_output', ast.unparse(node)):
                yield node.lineno, 'another CLI runner', CLI


def support_findings(path, text):
    """(line, what is wrong) in a Python file below test/."""
    tree = ast.parse(text, path)
    for node in ast.walk(tree):
        if isinstance(node, ast.Attribute) and node.attr == 'path' and ast.unparse(node.value) == 'sys':
            yield node.lineno, 'do not edit sys.path: test/python lets a script import the packages in test/'
    if text.startswith('#!') and PACKAGES.search(text) and 'test/python' not in text.partition('\n')[0]:
        yield 1, 'a script that imports a package in test/ starts with #!/usr/bin/env test/python'
    if not path.startswith(OWN_HELPERS):
        for line, copy, advice in copies(tree):
            if (path, advice) not in EXCEPTIONS:
                yield line, f'{copy}: {advice}'
