"""`http.client` reads headers with the parser for e-mail, which is the most expensive part of a small request."""
from __future__ import annotations

import http.client
import io
import re

PLAIN_HEAD = re.compile(rb'HTTP/1\.1 (20[01]) (\w+)\r\n((?:[\w-]+: [!-~][ -~]*\r\n){1,99})\r\n')


class QuickResponse(http.client.HTTPResponse):
    """Parses the usual response of a node, if its head has arrived whole, and leaves any other to the base class.

    It expects a body, so it does not suit HEAD requests.
    """

    def begin(self) -> None:
        if not self._begin_plain():
            super().begin()

    def _begin_plain(self) -> bool:
        """Consumes nothing if it returns False."""
        head = PLAIN_HEAD.match(self.fp.peek()) if isinstance(self.fp, io.BufferedReader) else None
        if not head:
            return False
        headers = http.client.HTTPMessage()
        for line in head[3].decode().splitlines():
            headers.set_raw(*line.split(': ', 1))
        length = headers.get('Content-Length', '')
        stays_open = headers.get('Connection', 'keep-alive') == 'keep-alive'
        if not length.isdecimal() or not stays_open or 'Transfer-Encoding' in headers:
            return False
        self.fp.read(head.end())
        self.version, self.status, self.reason = 11, int(head[1]), head[2].decode()
        self.code = self.status
        self.headers = self.msg = headers
        self.length, self.chunked, self.will_close = int(length), False, False
        return True
