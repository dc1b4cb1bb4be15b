"""A browser whose requests reach a real node, but whose responses a test can delay or drop."""
import contextlib
import threading
from collections.abc import Callable, Iterator, Sequence
from http.server import BaseHTTPRequestHandler
from typing import Any

from support.browser import Browser
from support.burrow_node import Checks, Client, Node, operator_token
from support.cases import run_cases
from support.stand_in import StandIn
from support.webhook_receiver import ALLOW_RECEIVER


class SlowLink(StandIn):
    """Only the responses to changes are affected. The node has then carried them out."""

    def __init__(self, port: int) -> None:
        self.changes: list[str] = []
        self.is_dropping = False
        self.weakens_etags = False  # as a proxy does that compresses
        self.is_open = threading.Event()
        self.is_open.set()
        super().__init__(port)

    def pass_on(self, request: BaseHTTPRequestHandler, status: int, fields: dict[str, str], body: bytes) -> None:
        if self.weakens_etags and 'ETag' in fields:
            fields['ETag'] = 'W/' + fields['ETag'].removeprefix('W/')
        if request.command == 'GET':
            return self.send(request, status, fields, body)
        is_dropped = self.is_dropping
        self.changes.append(request.path)
        self.is_open.wait(30)
        if not is_dropped:
            return self.send(request, status, fields, body)
        # The response breaks off. If it did not begin at all, the browser would resend the request by itself.
        request.wfile.write(b'HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\n')
        request.close_connection = True

    @contextlib.contextmanager
    def delayed(self) -> Iterator[None]:
        self.changes.clear()
        self.is_open.clear()
        try:
            yield
        finally:
            self.is_open.set()

    @contextlib.contextmanager
    def dropped(self) -> Iterator[None]:
        self.is_dropping = True
        try:
            yield
        finally:
            self.is_dropping = False


def sign_in(browser: Browser, token: str, place: str = '') -> None:
    browser.driver.execute_cdp_cmd('Network.clearBrowserCookies', {})
    browser.driver.get('about:blank')
    browser.driver.get(f'{browser.url}/ui/{place}')
    browser.type('dialog input[name=password]', token)
    browser.click('Sign in', 'dialog')
    browser.until(lambda: not browser.text('dialog'), 'the sign-in')
    browser.settle()


class Site:
    """An operator is signed in, and `owner` has a key of the account shop."""

    def __init__(self, node: Node, link: SlowLink, browser: Browser) -> None:
        self.node, self.link, self.browser = node, link, browser
        self.admin = Client(node.admin, token=operator_token(node.data), close=True)
        self.admin.call('POST', '/admin/v1/tenants', {'action': 'create', 'tenant': 'shop'})
        self.owner = Client(node.http, token=self.key(role='owner')['token'], close=True)
        sign_in(browser, operator_token(node.data))

    def key(self, **fields: Any) -> dict[str, Any]:
        return self.admin.call('POST', '/admin/v1/keys', {'action': 'create', 'tenant': 'shop', **fields}).json()

    def call(self, method: str, path: str, body: Any = None) -> Any:
        response = self.owner.call(method, f'/v1.0/shop/{path}', body)
        assert response.status < 300, (path, response.status, response.body)
        return response.json() if response.body else None

    def send(self, queue: str, count: int = 1, **fields: Any) -> None:
        assert not self.call('POST', f'{queue}/~messages', {'messages': [{'body': 'job', **fields}] * count})['failed']

    def settle(self, queue: str, outcome: str, **fields: Any) -> None:
        jobs = self.call('POST', f'{queue}?hide=60&detail=full')
        outcomes = [{'id': job['id'], 'receipt': job['receipt'], 'outcome': outcome, **fields} for job in jobs]
        assert not self.call('POST', f'{queue}/~settle', {'messages': outcomes})['failed']

    def visible(self, queue: str) -> int:
        return self.call('GET', f'{queue}/~stats')['visible']


def run_on_site(cases: Sequence[Callable[[Checks, Site], None]]) -> int:
    flags = ['--shards=2', '--auth=keys', '--http-dashboard=true', '--limits-requests=0', '--limits-scan-messages=100', *ALLOW_RECEIVER]
    with Node(arguments=flags) as node:
        node.start()
        with contextlib.closing(SlowLink(node.admin)) as link, Browser(link.url) as browser:
            site = Site(node, link, browser)

            def on_site(case: Callable[[Checks, Site], None]) -> Callable[[Checks], None]:
                def run(checks: Checks) -> None:
                    browser.driver.refresh()  # a failed case may have left a dialog open
                    case(checks, site)
                run.__name__ = case.__name__
                return run
            return run_cases([on_site(case) for case in cases])
