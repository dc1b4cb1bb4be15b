#!/usr/bin/env test/python
"""log.format = json, and the audit log on standard output. usage: json_log_test.py"""
import json
import re
import signal
import sys
import tempfile

from support.burrow_node import Checks, Client, Node
from support.cli_run import burrow
from support.manual_pages import read
from support.waiting import wait

checks = Checks()
SECRET = 'k' * 43


def serve(node, *arguments):
    """A second process on the directory and ports of the node."""
    return burrow('serve', '--data', node.data, '--http', f'127.0.0.1:{node.http}', '--admin', f'127.0.0.1:{node.admin}',
                  *arguments)


def main():
    with tempfile.TemporaryDirectory(prefix='burrow-test-') as scratch:
        output = scratch + '/stdout'
        with Node(data=scratch + '/da"t\x1ba', by=['sh', '-c', f'exec "$@" >{output}', 'sh'], arguments=[
                '--shards', '2', '--log-format', 'json', '--log-access', '--log-audit']) as node:
            node.start()
            node.client().call('PUT', '/v1.0/shop/"q\\/m', 'body')
            node.client().call('DELETE', '/v1.0/shop/jobs?match_hidden=true')
            Client(node.admin).call('GET', f'/brw_0123456789abcdef_{SECRET}')
            wait(lambda: 'queue-purge' in read(output) and node.log_tail(10 ** 6).count('"status":404') >= 2, 'the lines')
            failed = serve(node, '--log-format', 'json')
            checks.check('a failed start is reported as JSON',
                         failed.returncode != 0 and json.loads(failed.stderr.splitlines()[-1])['level'] == 'error', failed)
            refused = serve(node, '--log-format', 'xml')
            checks.check('another format is refused', refused.returncode == 2 and 'text or json' in refused.stderr, refused)
            node.kill(signal.SIGTERM)
            text = read(node.log_path)
            lines = [json.loads(line) for line in text.splitlines()]
            checks.check('every line has a time, a level and a message', all(
                re.fullmatch(r'[-\d]{10}T[:\d]{8}\.\d{3}Z', one['time']) and one['level'] and one['message'] for one in lines))
            checks.check('the banner keeps its text', any(node.data in one['message'] for one in lines), lines)
            checks.check('the last message is logged too', any(one['message'] == 'stopped' for one in lines))
            put = [one for one in lines if one.get('method') == 'PUT']
            checks.check('an access line has fields', [(one['path'], one['status']) for one in put] ==
                         [('/v1.0/shop/"q\\/m', 201)], put)
            checks.check('no secret or control character is logged', SECRET not in text and '\x1b' not in text)
            checks.check('standard output is exactly the audit log', read(output) == read(node.data + '/audit.log'), read(output))
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
