"""A receiver of webhooks on loopback. Tests subscribe only its URLs, so no delivery can leave the test."""
import base64
import collections
import contextlib
import hmac
import http.server
import ssl
import threading
import time

from support.ports import free_ports

# Arguments for a node that may reach a Receiver.
ALLOW_RECEIVER = ['--webhooks-allow', '127.0.0.1/32']


class Request:
    def __init__(self, path, headers, body):
        self.path, self.body, self.size, self.time = path, body, len(body), time.monotonic()
        self.headers = {name.lower(): value for name, value in headers.items()}
        self.id = self.headers.get('webhook-id')

    def is_signed_by(self, secret):
        key = base64.b64decode(secret.removeprefix('whsec_'))
        content = f'{self.id}.{self.headers["webhook-timestamp"]}.'.encode() + self.body
        return 'v1,' + base64.b64encode(hmac.digest(key, content, 'sha256')).decode() in self.headers['webhook-signature'].split()


class _Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = 'HTTP/1.1'
    is_reused = False

    def do_POST(self):
        receiver = self.server.receiver
        request = Request(self.path, self.headers, self.rfile.read(int(self.headers.get('Content-Length', 0))))
        request.is_on_reused_connection, self.is_reused = self.is_reused, True
        if not receiver.keeps_bodies:
            request.body = None
        with receiver.changed:
            receiver.by_path[self.path].append(request)
            receiver.changed.notify_all()
        reply = receiver.replies.get(self.path, 204)
        reply = reply(request) if callable(reply) else reply
        if reply == 'hang up':
            self.close_connection = True
            return
        status, headers, *chunks = reply if isinstance(reply, tuple) else (reply, {})
        self.send_response(status)
        for name, value in {**headers, **({'Connection': 'close'} if chunks else {'Content-Length': '0'})}.items():
            self.send_header(name, value)
        self.end_headers()
        for chunk in chunks[0] if chunks else ():
            self.wfile.write(chunk)

    do_GET = do_POST

    def handle(self):
        with contextlib.suppress(OSError):  # the node may close the connection at any time
            super().handle()

    def log_message(self, *_):
        pass


class _Server(http.server.ThreadingHTTPServer):
    request_queue_size = 256


class Receiver:
    """Use as a context manager. `replies` maps a path to a status, (status, headers), (status, headers, chunks of the
    body), 'hang up', or a function of the Request that returns one of these. The default is 204.

    `certificates` is a directory of `burrow cert server`: then it speaks HTTPS."""

    def __init__(self, certificates=None, keeps_bodies=True, host='127.0.0.1', port=None):
        self.keeps_bodies, self.host = keeps_bodies, host
        self.port = port or free_ports(1)[0]
        self.scheme, self.replies = 'https' if certificates else 'http', {}
        self.by_path, self.changed, self.closing = collections.defaultdict(list), threading.Condition(), threading.Event()
        self.server = _Server((host, self.port), _Handler)
        self.server.receiver = self
        if certificates:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(certificates + '/http.pem', certificates + '/http.key')
            self.server.socket = context.wrap_socket(self.server.socket, server_side=True, do_handshake_on_connect=False)

    def url(self, path, host='127.0.0.1'):
        return f'{self.scheme}://{host}:{self.port}{path}'

    def hang(self, _request):
        """A reply that comes only when the receiver closes."""
        self.closing.wait()
        return 503

    def requests(self, path):
        with self.changed:
            return list(self.by_path[path])

    def forget(self, path):
        with self.changed:
            self.by_path[path].clear()

    def wait(self, count, path, seconds=60):
        """All requests to the path, once there are at least `count`."""
        with self.changed:
            if not self.changed.wait_for(lambda: len(self.by_path[path]) >= count, seconds):
                raise RuntimeError(f'waited {seconds} s for {count} requests to {path}, and got {len(self.by_path[path])}')
            return list(self.by_path[path])

    def __enter__(self):
        threading.Thread(target=self.server.serve_forever, args=(0.05,), daemon=True).start()
        return self

    def __exit__(self, *_):
        self.closing.set()
        self.server.shutdown()
        self.server.server_close()
