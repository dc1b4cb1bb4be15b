#!/usr/bin/env python3
"""Prints a page of the manual's reference, from what the program says about itself. fresh_settings.sh calls this.

usage: reference_pages.py cli|queue-settings|admin-api
"""
import json
import os
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), '..', 'support'))
from burrow_node import Client, Node  # noqa: E402
from cli_help import commands, help_of  # noqa: E402

COMMON_FLAGS = 'Flags of every command'


def cli():
    yield 'The flags of `burrow serve` are the [node settings](settings.md). See also the [exit codes](exit-codes.md).'
    yield '\n## Common flags\n\nEvery command except `serve` accepts these flags.\n'
    flags = help_of('status').partition(COMMON_FLAGS)[2].partition('\n')[2]
    yield f'```\n{flags.rstrip()}\n```'
    for command in commands():
        text = help_of(command).partition(COMMON_FLAGS)[0].partition('\n  FLAG ')[0]
        yield f'\n## burrow {command}\n\n```\n{text.rstrip()}\n```'


def values(schema, schemas):
    """The values that a JSON schema allows, in words."""
    if '$ref' in schema:
        return values(schemas[schema['$ref'].rpartition('/')[2]], schemas)
    if 'anyOf' in schema:
        return '; or '.join(values(choice, schemas) for choice in schema['anyOf'])
    if 'enum' in schema:
        return ', '.join(f'`{value}`' for value in schema['enum'])
    if 'properties' in schema:
        return 'object with ' + ', '.join(f'`{name}` ({values(s, schemas)})' for name, s in schema['properties'].items())
    if 'maxProperties' in schema:
        return f'object with up to {schema["maxProperties"]} fields'
    if 'minimum' in schema:
        return f'{schema["minimum"]} to {schema["maximum"]}' if 'maximum' in schema else f'{schema["minimum"]} or more'
    return schema['type'] if isinstance(schema['type'], str) else ' or '.join(schema['type'])


def queue_settings():
    with Node() as node:
        node.start()
        schemas = node.client().call('GET', '/openapi.json').json()['components']['schemas']
        defaults = node.client().call('GET', '/v1.0/shop/orders/~settings').json()
    yield 'Times are in seconds and sizes in bytes. [HTTP API](../http-api.md#queue-settings) explains each setting.\n'
    yield '| Setting | Values | Default |\n|---|---|---|'
    for name, default in defaults.items():
        yield f'| `{name}` | {values(schemas["SettingsValues"]["properties"][name], schemas)} | `{json.dumps(default)}` |'


def admin_api():
    with Node() as node:
        node.start()
        paths = Client(node.admin).call('GET', '/admin/v1/openapi.json').json()['paths']
    yield ('The admin listener serves these routes. Requests and responses are JSON, and errors have the same format as in\n'
           'the native API. `GET /admin/v1/openapi.json` has the schemas. With `http.dashboard = true`, the client listeners\n'
           "also serve the routes that list tenant roles, restricted to the tenant's own account.\n")
    yield '| Request | Purpose | Query parameters | Roles | Tenant roles |\n|---|---|---|---|---|'
    for path, methods in paths.items():
        for method, operation in methods.items():
            if method not in ('get', 'put', 'post', 'patch', 'delete'):
                continue
            query = [f'`{p["name"]}`' for p in operation['parameters'] if p['in'] == 'query']
            cells = ', '.join(query), operation['x-burrow-roles'], operation.get('x-burrow-account-roles', '')
            yield f'| `{method.upper()} {path}` | {operation["summary"]} | ' + ' | '.join(cells) + ' |'


if __name__ == '__main__':
    pages = {'cli': cli, 'queue-settings': queue_settings, 'admin-api': admin_api}
    if len(sys.argv) != 2 or sys.argv[1] not in pages:
        sys.exit(__doc__)
    print('\n'.join(pages[sys.argv[1]]()))
