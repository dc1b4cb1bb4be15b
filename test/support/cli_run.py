"""Runs the CLI. `cli` is the operator on a node's machine, `remote` a user elsewhere, and `burrow` names no node."""
import os
import subprocess

from support.burrow_node import BINARY


def clean_environment(**variables):
    """Our environment without the settings, contexts and proxies of the user who runs the tests, and with `variables`."""
    inherited = {name: value for name, value in os.environ.items()
                 if not name.startswith(('BURROW_', 'XDG_')) and not name.lower().endswith('_proxy')}
    return {**inherited, **variables}


def operator_variables(node, key=None):
    """The variables that let the CLI find the node's operator.key, or the key in the file `key` instead."""
    return {'HOME': os.path.dirname(node.data), 'BURROW_DATA': node.data, **({'BURROW_KEY_FILE': key} if key else {})}


def _with_endpoint(node, words, endpoint=None):
    # After `--` the endpoint would belong to another command, and the CLI would use its default address.
    end = words.index('--') if '--' in words else len(words)
    return [*words[:end], '--endpoint', endpoint or f'http://127.0.0.1:{node.admin}', *words[end:]]


def burrow(*words, stdin='', timeout=60, env=None, cwd=None, program=None):
    """Returns the CompletedProcess. Its output is bytes if `stdin` is bytes. `env` adds to the clean environment."""
    return subprocess.run([program or BINARY, *words], input=stdin, text=isinstance(stdin, str), capture_output=True,
                          timeout=timeout, env=clean_environment(**(env or {})), cwd=cwd, check=False)


def cli(node, *words, endpoint=None, key=None, timeout=180, **options):
    """Sends the command to the node's admin listener, or to `endpoint`, with the node's operator.key."""
    return burrow(*_with_endpoint(node, words, endpoint), env=operator_variables(node, key), timeout=timeout, **options)


def remote(node, *words, timeout=120, **options):
    """Sends the command to the node's admin listener, without access to its data directory and so without a key."""
    return burrow(*_with_endpoint(node, words), timeout=timeout, **options)


def command_line(node, words, program=None, endpoint=None, key=None):
    """The arguments and the environment of `cli`, for a test that starts the process itself."""
    return [program or BINARY, *_with_endpoint(node, words, endpoint)], clean_environment(**operator_variables(node, key))


def start_cli(node, *words, endpoint=None, key=None):
    """Like `cli`, but returns the running process."""
    arguments, env = command_line(node, words, endpoint=endpoint, key=key)
    return subprocess.Popen(arguments, env=env, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                            text=True)
