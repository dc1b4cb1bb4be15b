"""A Zaqar client without a library. It checks each response against the rules that hold for all of them."""
import functools
import itertools
import json
import uuid

from support import matrix
from support.assertions import eq, that
from support.waiting import wait

REGISTRY = []
PATCH_TYPE = 'application/openstack-messaging-v2.0-json-patch'
DEFAULTS = {'_max_messages_post_size': 262144, '_default_message_ttl': 3600, '_default_message_delay': 0,
            '_dead_letter_queue': None, '_dead_letter_queue_messages_ttl': None, '_max_claim_count': None,
            '_enable_encrypt_messages': False}
until = functools.partial(wait, interval=0.03)


def check(function):
    """Registers a check. It gets a Zaqar with a project of its own, and runs on one node and on three."""
    REGISTRY.append(function)
    return function


def bodies(messages):
    return [m['body'] for m in messages]


class Zaqar:
    """One client of one project. With several ports, each request goes to the next one."""
    projects = itertools.count()
    queue = '/v2/queues/q'

    def __init__(self, ports, project=None):
        self.ports, self.project, self.client_id = ports, project or f'p{next(Zaqar.projects)}', str(uuid.uuid4())
        self.clients = itertools.cycle([matrix.Client(port, anonymous=True) for port in ports])
        self.keys = matrix.listeners[ports[0]].keys
        self.token = self.keys.token(f'/v1.0/{self.project}') if self.keys else None
        for _ in ports if self.keys else ():
            until(lambda: self.send('HEAD', '/v2/ping').status == 204, 'each node knows the key')

    def other_client(self):
        return Zaqar(self.ports, self.project)

    def send(self, method, path, body=None, **headers):
        """Headers are named with underscores; None leaves one out."""
        sent = {'X-Project-ID': self.project, 'Client-ID': self.client_id, 'X-Auth-Token': self.token,
                **{name.replace('_', '-'): value for name, value in headers.items()}}
        return next(self.clients).call(method, path, body, {k: v for k, v in sent.items() if v is not None})

    def call(self, status, method, path, body=None, **headers):
        """The response, which must have this status."""
        response = self.send(method, path, body, **headers)
        what = f'{method} {path[:200]} {str(body)[:200]} {headers or ""}'
        eq(response.status, status, f'{what} ({response.body[:300]})')
        if response.body and path != '/v2/':
            eq(response.headers['content-type'], 'application/json', what)
        if status >= 400 and method != 'HEAD':
            eq(set(response.json()) | ({'description'} if status in (404, 405) else set()), {'title', 'description'}, what)
        eq('retry-after' in response.headers, status == 503, what)
        return response

    def refused(self, title, method, path, body=None, **headers):
        eq(self.call(400, method, path, body, **headers).json()['title'], title, f'{method} {path} {str(body)[:200]}')

    def get(self, path, **headers):
        return self.call(200, 'GET', path, **headers).json()

    def create(self, metadata=None, queue=queue):
        self.call(201, 'PUT', queue, metadata)

    def patch(self, status, *operations, queue=queue):
        """Each operation is (op, key) or (op, key, value)."""
        body = [dict(zip(('op', 'path', 'value'), (op, '/metadata/' + key, *value))) for op, key, *value in operations]
        return self.call(status, 'PATCH', queue, json.dumps(body), Content_Type=PATCH_TYPE).json()

    def post(self, *values, queue=queue, **fields):
        """The paths of the new messages."""
        messages = [{'body': value, **fields} for value in values]
        return self.call(201, 'POST', queue + '/messages', {'messages': messages}).json()['resources']

    def messages(self, query='echo=true', queue=queue):
        return self.get(f'{queue}/messages?{query}')['messages']

    def list_and_delete(self, chosen, queue=queue):
        """Pages by the last id, as openstacksdk does, and deletes the chosen messages of each page. Returns the bodies."""
        seen, query = [], 'echo=true'
        while len(seen) < 1000 and (page := self.messages(query, queue)):
            seen += bodies(page)
            for message in chosen(page):
                self.call(204, 'DELETE', message['href'])
            query = f'echo=true&marker={page[-1]["id"]}'
        return seen

    def claim(self, limit=10, queue=queue, **terms):
        """The claim's path and its messages."""
        response = self.call(201, 'POST', f'{queue}/claims?limit={limit}', terms)
        return response.headers['location'], response.json()['messages']

    def pop(self, count=20, queue=queue):
        return self.call(200, 'DELETE', f'{queue}/messages?pop={count}').json()['messages']

    def subscribe(self, subscriber, queue=queue, **fields):
        """The subscription's path."""
        response = self.call(201, 'POST', queue + '/subscriptions', {'subscriber': subscriber, **fields})
        return f'{response.headers["location"]}/{response.json()["subscription_id"]}'

    def counts(self, queue=queue):
        stats = self.get(queue + '/stats')['messages']
        return stats['free'], stats['claimed'], stats['total']

    def names(self, query=''):
        return [q['name'] for q in self.get('/v2/queues?' + query)['queues']]

    def native(self, status, method, path, body=None, headers=None):
        """A request to the project's account in the native API, which every listener serves."""
        token = {'Authorization': 'Bearer ' + self.token} if self.token else {}
        response = next(self.clients).call(method, f'/v1.0/{self.project}/{path}', body, {**token, **(headers or {})})
        that(response.status in (status if isinstance(status, tuple) else (status,)),
             f'native {method} {path}: {response.status} {response.body[:300]}')
        return response

    def configure(self, queue='q', **settings):
        self.native((200, 201), 'PATCH', queue + '/~settings', settings, {'Content-Type': 'application/merge-patch+json'})

    def share(self, queue=queue, **fields):
        """The headers of a request under the new pre-signed URL."""
        url = self.call(200, 'POST', queue + '/share', fields).json()
        return {'X_Auth_Token': None, 'X_Project_ID': url['project'], 'URL_Signature': url['signature'],
                'URL_Expires': url['expires'], 'URL_Methods': ','.join(url['methods']), 'URL_Paths': ','.join(url['paths'])}
