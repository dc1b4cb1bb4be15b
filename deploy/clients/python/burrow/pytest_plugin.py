"""The fixture `burrow_node`. To use it, put `pytest_plugins = ['burrow.pytest_plugin']` into conftest.py."""
from __future__ import annotations

import pytest

from .testing import DevNode

NODE = pytest.StashKey[DevNode]()


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addini('burrow_definitions', 'the file of definitions for burrow_node, relative to the root directory')


@pytest.fixture
def burrow_node(pytestconfig: pytest.Config, monkeypatch: pytest.MonkeyPatch) -> DevNode:
    """A Burrow node without messages, at the same address for all tests. The variables of AWS clients point at it."""
    node = pytestconfig.stash.get(NODE, None)
    if node:
        node.reset()
    else:
        definitions = pytestconfig.getini('burrow_definitions')
        node = pytestconfig.stash[NODE] = DevNode(pytestconfig.rootpath / definitions if definitions else None)
        pytestconfig.add_cleanup(node.stop)
    for name, value in node.env.items():
        monkeypatch.setenv(name, value)
    return node
