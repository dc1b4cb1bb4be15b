#!/usr/bin/env -S PYTHONPATH=deploy/clients/python test/python
"""The Python client reads every response as `http.client` does. usage: http_response_test.py"""
import http.client
import io
import sys
import types

from burrow.http_response import QuickResponse
from support.cases import run_cases

STATUS_LINES = (b'HTTP/1.1 200 OK', b'HTTP/1.1 201 Created', b'HTTP/1.0 200 OK', b'HTTP/1.1 204 Empty',
                b'HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200 OK')
FIELDS = (b'A: b: c \r\na: d', b'A:', b'A:  b', b'A: b\r\n c', b'A: \xfc', b'Connection: Close', b'connection: keep-alive',
          b'Transfer-Encoding: chunked', b'content-length: 0', b'Content-Length: -1', b'Content-Length: 99')


def reading(kind, data, buffer_size):
    response = kind(types.SimpleNamespace(makefile=lambda _: io.BufferedReader(io.BytesIO(data), buffer_size)))
    try:
        response.begin()
        return response.status, response.reason, response.headers.items(), response.will_close, response.read()
    except http.client.HTTPException as error:
        return type(error)


def same_as_standard(checks):
    whole = [b'%s\r\n%s\r\nContent-Length: 3\r\n\r\n2\r\n{}\r\n0\r\n\r\n' % (line, field) for line in STATUS_LINES for field in FIELDS]
    cut = [whole[0][:length] for length in range(len(whole[0]))]
    for name, responses, size in (('whole', whole, 8192), ('in pieces', whole, 20), ('cut off', cut, 8192)):
        checks.equal(f'no response differs if it arrives {name}',
                     [data for data in responses if reading(QuickResponse, data, size) != reading(http.client.HTTPResponse, data, size)], [])


if __name__ == '__main__':
    sys.exit(run_cases([same_as_standard]))
