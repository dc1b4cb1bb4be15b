"""Calls each GET and HEAD of a generated client, also with each `detail`, and prints a line of JSON for each call.

usage: generated_reads.py PACKAGE URL TOKEN ARGUMENTS     ARGUMENTS: a JSON object, of which each call gets what it requires
"""
import importlib
import inspect
import json
import pkgutil
import sys
import typing


def as_json(parsed):
    if isinstance(parsed, list):
        return [as_json(item) for item in parsed]
    return parsed.to_dict() if hasattr(parsed, 'to_dict') else parsed


def calls_of(operation, known):
    """The keyword arguments of each call; none for an operation that changes something."""
    parameters = inspect.signature(operation._get_kwargs).parameters
    required = {name: known.get(name) for name, parameter in parameters.items() if parameter.default is parameter.empty}
    if 'body' in parameters or operation._get_kwargs(**required)['method'] not in ('get', 'head'):
        return []
    if 'queue' in required or operation.__name__.rpartition('.')[2].startswith(('traffic', 'takers')):
        required['account'] = known['account']  # in the admin API, only operators must name it
    details = typing.get_args(parameters['detail'].annotation)[0] if 'detail' in parameters else ()
    return [required, *({**required, 'detail': detail} for detail in details)]


def main(package, url, token, known):
    client = importlib.import_module(package).AuthenticatedClient(url, token, raise_on_unexpected_status=True)
    for module in pkgutil.iter_modules(importlib.import_module(f'{package}.api.default').__path__):
        operation = importlib.import_module(f'{package}.api.default.{module.name}')
        for arguments in calls_of(operation, json.loads(known)):
            if module.name == 'get_message' and arguments.get('detail') in ('id', 'body'):
                continue  # not JSON, and the generator reads only one content type for each status
            response = operation.sync_detailed(client=client, **arguments)
            is_json = response.content and 'json' in response.headers['content-type']
            print(json.dumps({'operation': module.name, 'detail': arguments.get('detail'), 'status': response.status_code,
                              'sent': json.loads(response.content) if is_json else response.content.decode() or None,
                              'parsed': as_json(response.parsed)}))


if __name__ == '__main__':
    main(*sys.argv[1:])
