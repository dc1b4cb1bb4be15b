"""The commands of the program and their help texts."""
import functools
import re
import subprocess

from support.burrow_node import BINARY


@functools.cache
def help_of(command=''):
    return subprocess.run([BINARY, *command.split(), '--help'], stdin=subprocess.DEVNULL, capture_output=True, text=True,
                          check=True, timeout=60).stdout


def nouns():
    """The first words that `burrow --help` lists, such as `status` and `queue`."""
    return re.findall(r'^  (\w[\w-]*)  +[A-Z]', help_of(), re.M)


def commands():
    """Every command that the help leads to, such as `status` and `queue put`."""
    return [command for noun in nouns()
            for command in re.findall(rf'^  ({noun} \w[\w-]*)  +[A-Z]', help_of(noun), re.M) or [noun]]
