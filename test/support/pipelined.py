"""Pipelined HTTP requests over a socket, which http.client cannot send."""
import http.client
import json

from support.burrow_node import Answer


def request(method, target, body=b'', headers=None):
    """The bytes of one request. A dict as body is sent as JSON."""
    if isinstance(body, dict):
        body, headers = json.dumps(body).encode(), {'Content-Type': 'application/json', **(headers or {})}
    lines = ''.join(f'{name}: {value}\r\n' for name, value in (headers or {}).items())
    return f'{method} {target} HTTP/1.1\r\nHost: localhost\r\n{lines}Content-Length: {len(body)}\r\n\r\n'.encode() + body


class Pipeline:
    """Owns the socket. Use as a context manager."""

    def __init__(self, connection):
        self.socket, self.reader = connection, connection.makefile('rb')

    def send(self, requests):
        self.socket.sendall(b''.join(requests))

    def receive(self, count):
        """The next responses; fewer if the server closes the connection."""
        answers = []
        while len(answers) < count and self.reader.peek(1):
            answers.append(Answer(self._begin_response()))
        return answers

    def exchange(self, requests):
        self.send(requests)
        return self.receive(len(requests))

    def _begin_response(self):
        response = http.client.HTTPResponse(_SharedReader(self.reader))
        response.begin()
        return response

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.reader.close()
        self.socket.close()


class _SharedReader:
    """HTTPResponse opens a buffer of its own and closes it, which would lose the start of the next response."""

    def __init__(self, reader):
        self.read, self.readline, self.flush = reader.read, reader.readline, reader.flush

    def makefile(self, *_):
        return self

    def close(self):
        pass
