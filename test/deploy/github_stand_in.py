"""The part of GitHub's API that `gh` uses to list and create releases, on a Unix socket."""
import contextlib
import http.server
import json
import socketserver
import threading
import urllib.parse
from typing import Any

HOST = 'github.localhost'


class GitHub(socketserver.ThreadingUnixStreamServer):
    def __init__(self, path: str, repository: str, token: str) -> None:
        super().__init__(path, Handler)
        self.route, self.token = f'/repos/{repository}/releases', token
        self.releases: list[dict[str, Any]] = []
        self.files: dict[str, bytes] = {}  # of the last release
        self.refuses_uploads = False
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def published(self) -> list[dict[str, Any]]:
        return [release for release in self.releases if not release['draft']]

    def respond(self, method: str, target: str, body: bytes) -> tuple[int, Any]:
        url = urllib.parse.urlsplit(target)
        match method, url.path.removeprefix(self.route):
            case 'POST', '/graphql':  # whether the tag exists
                return 200, {'data': {'repository': {'ref': {'id': 'tag'}}}}
            case 'GET', '':
                return 200, self.releases
            case 'HEAD', path if path in [f'/tags/{release["tag_name"]}' for release in self.published()]:
                return 200, {}
            case 'POST', '':
                address = f'http://api.{HOST}{self.route}/last'
                self.releases.append({**json.loads(body), 'url': address, 'upload_url': address + '/assets{?name,label}'})
                self.files = {}
                return 201, self.releases[-1]
            case 'POST', '/last/assets' if not self.refuses_uploads:
                self.files[urllib.parse.parse_qs(url.query)['name'][0]] = body
                return 201, {}
            case 'PATCH', '/last':
                self.releases[-1].update(json.loads(body))
                return 200, self.releases[-1]
        return 404, {'message': 'Not Found'}


class Handler(http.server.BaseHTTPRequestHandler):
    server: GitHub

    def log_message(self, *_: Any) -> None:
        pass

    def serve(self) -> None:
        body = self.rfile.read(int(self.headers.get('Content-Length', 0)))
        status, result = 401, {'message': 'Bad credentials'}
        if self.headers['Authorization'] == f'token {self.server.token}':
            status, result = self.server.respond(self.command, self.path, body)
        self.send_response(status)
        self.send_header('Content-Type', 'application/json')
        with contextlib.suppress(BrokenPipeError):  # gh abandons its other uploads when one fails
            self.end_headers()
            if self.command != 'HEAD':
                self.wfile.write(json.dumps(result).encode())

    do_GET = do_HEAD = do_POST = do_PATCH = do_DELETE = serve
