"""Runs the CLI against a node or a cluster member, as its local operator."""
import os
import subprocess

from support.burrow_node import BINARY


def command_line(node, words, program=None):
    """The arguments and the environment."""
    env = {k: v for k, v in os.environ.items() if not k.startswith('BURROW_')}
    env.update({'HOME': os.path.dirname(node.data), 'BURROW_DATA': node.data})
    # After `--` the endpoint would belong to another command, and the CLI would use its default address.
    end = words.index('--') if '--' in words else len(words)
    return [program or BINARY, *words[:end], '--endpoint', f'http://127.0.0.1:{node.admin}', *words[end:]], env


def cli(node, *words, stdin='', program=None):
    arguments, env = command_line(node, words, program)
    return subprocess.run(arguments, env=env, input=stdin, capture_output=True, text=True, timeout=180, check=False)
