"""Thousands of clients from one thread, each with one request on a connection of its own."""
import selectors
import socket
import time

from support.pipelined import request


class Crowd:
    """Use as a context manager. Nothing is read before responses() is called."""

    def __init__(self, receive_buffer=None):
        self.receive_buffer, self.sockets = receive_buffer, []

    def connect(self, port):
        connection = socket.socket()
        self.sockets.append(connection)
        if self.receive_buffer:
            connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, self.receive_buffer)
        connection.settimeout(60)
        connection.connect(('127.0.0.1', port))
        return connection

    def send(self, ports, method, target, body=b'', headers=None):
        """One request to each port, all as nearly at once as possible."""
        text = request(method, target, body, {'Connection': 'close', **(headers or {})})
        for connection in [self.connect(port) for port in ports]:
            connection.sendall(text)

    def responses(self, seconds=120, kept=4096):
        """For each request its status, its headers, and the first `kept` bytes of its body. Without a complete
        response the status is 0."""
        received = {connection: [b'', 0] for connection in self.sockets}
        deadline = time.monotonic() + seconds
        with selectors.DefaultSelector() as waiting:
            for connection in self.sockets:
                waiting.register(connection, selectors.EVENT_READ)
            while waiting.get_map() and time.monotonic() < deadline:
                for key, _ in waiting.select(1):
                    try:
                        data = key.fileobj.recv(1 << 20)
                    except ConnectionError:
                        data = b''
                    state = received[key.fileobj]
                    state[0] += data[:max(0, kept + 4096 - len(state[0]))]
                    state[1] += len(data)
                    if not data:
                        waiting.unregister(key.fileobj)
        return [_parse(start, size, kept) for start, size in received.values()]

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for connection in self.sockets:
            connection.close()


def _parse(start, size, kept):
    head, separator, body = start.partition(b'\r\n\r\n')
    if not separator:
        return 0, {}, b''
    status_line, *lines = head.decode().split('\r\n')
    headers = {name.lower(): value for name, value in (line.split(': ', 1) for line in lines)}
    is_complete = size - len(head) - len(separator) >= int(headers.get('content-length', 0))
    return int(status_line.split()[1]) if is_complete else 0, headers, body[:kept]
