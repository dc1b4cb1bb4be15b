#!/usr/bin/env test/python
"""The types of node/dashboard/src/api.ts say what the schemas of the two OpenAPI documents say.

usage: api_types.py [--write]     exit 1 if the file is old
Needs build/dev/burrow, or the program that BURROW_BINARY names.
"""
import difflib
import glob
import json
import os
import sys

from lint.reference_pages import native_schemas

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
ADMIN_SCHEMAS = 'node/admin/api/schemas/*.json'
TARGET = 'node/dashboard/src/api.ts'
HEAD = '// Types of the answers of /admin/v1 and of the native API. Generated: test/lint/fresh_types.sh --write.\n'


def type_of(schema):
    """A JSON schema as a type of TypeScript; bounds and patterns have no place in it."""
    if '$ref' in schema:
        return schema['$ref'].rpartition('/')[2]
    if 'const' in schema:
        return json.dumps(schema['const'])
    if 'enum' in schema:
        return ' | '.join(json.dumps(one) for one in schema['enum'])
    for key in ('anyOf', 'oneOf'):
        if key in schema:
            return ' | '.join(type_of(one) for one in schema[key])
    kind = schema.get('type')
    if isinstance(kind, list):
        return ' | '.join(type_of({**schema, 'type': one}) for one in kind)
    if kind == 'array':
        if 'prefixItems' in schema:
            return '[' + ', '.join(type_of(one) for one in schema['prefixItems']) + ']'
        return f'({type_of(schema.get("items", {}))})[]'
    if kind == 'object':
        if 'properties' not in schema:
            others = schema.get('additionalProperties')
            return f'Record<string, {type_of(others) if isinstance(others, dict) else "unknown"}>'
        needed = schema.get('required', [])
        return '{ ' + ' '.join(f'{name}{"" if name in needed else "?"}: {type_of(one)};'
                               for name, one in schema['properties'].items()) + ' }'
    return {'string': 'string', 'integer': 'number', 'number': 'number', 'boolean': 'boolean', 'null': 'null'}.get(
        kind, 'unknown')


def admin_schemas():
    for path in sorted(glob.glob(ADMIN_SCHEMAS, root_dir=ROOT)):
        with open(os.path.join(ROOT, path), encoding='utf-8') as f:
            yield from json.load(f).items()


def types():
    out = HEAD
    for space, schemas in (('admin', admin_schemas()), ('native', native_schemas().items())):
        out += f'\nexport namespace {space} {{\n'
        for name, schema in schemas:
            out += f'  export type {name} = {type_of(schema)};\n'
        out += '}\n'
    return out


def main():
    path, now = os.path.join(ROOT, TARGET), types()
    if '--write' in sys.argv:
        with open(path, 'w', encoding='utf-8') as f:
            f.write(now)
        return 0
    with open(path, encoding='utf-8') as f:
        before = f.read()
    if before == now:
        return 0
    sys.stdout.writelines(difflib.unified_diff(before.splitlines(True), now.splitlines(True), TARGET, 'the schemas'))
    print(f'{TARGET} is out of date: test/lint/fresh_types.sh --write')
    return 1


if __name__ == '__main__':
    sys.exit(main())
