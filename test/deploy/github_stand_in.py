"""The part of GitHub's API that `gh` uses to list, create and edit releases, on a Unix socket."""
import contextlib
import http.server
import itertools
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
        self.numbers = itertools.count(1)
        self.latest: str | None = None
        self.files: dict[str, bytes] = {}  # of the last release
        self.refuses_uploads = False
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def published(self) -> list[dict[str, Any]]:
        return [release for release in self.releases if not release['draft']]

    def create(self, **fields: Any) -> dict[str, Any]:
        number = next(self.numbers)
        address = f'http://api.{HOST}{self.route}/{number}'
        self.releases.append({'id': number, 'url': address, 'upload_url': address + '/assets{?name,label}', 'draft': True})
        self.files = {}
        return self.update(self.releases[-1], fields)

    def update(self, release: dict[str, Any], fields: dict[str, Any]) -> dict[str, Any]:
        """A draft cannot be the latest release. By default, the request that publishes it makes it the latest."""
        make_latest = fields.pop('make_latest', 'true' if release['draft'] else 'false')
        release.update(fields)
        if make_latest == 'true' and not release['draft']:
            self.latest = release['tag_name']
        return release

    def respond(self, method: str, target: str, body: bytes) -> tuple[int, Any]:
        url = urllib.parse.urlsplit(target)
        by_number = {str(release['id']): release for release in self.releases}
        by_tag = {release['tag_name']: release for release in self.published()}
        match method, url.path.removeprefix(self.route).split('/')[1:]:
            case 'POST', ['graphql']:  # whether the tag exists, or else a search for a draft
                return 200, {'data': {'repository': {'ref': {'id': 'tag'}} if b'ref(' in body else {'release': None}}}
            case 'GET', []:
                return 200, self.releases
            case 'GET' | 'HEAD', ['tags', tag] if tag in by_tag:
                return 200, by_tag[tag]
            case 'POST', []:
                return 201, self.create(**json.loads(body))
            case 'POST', [_, 'assets']:
                if self.refuses_uploads:
                    return 422, {'message': 'Validation Failed'}
                self.files[urllib.parse.parse_qs(url.query)['name'][0]] = body
                return 201, {}
            case 'PATCH', [number] if number in by_number:
                return 200, self.update(by_number[number], json.loads(body))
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
