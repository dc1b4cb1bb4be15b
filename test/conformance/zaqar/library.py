"""Debian's python-zaqarclient, which the openstack command, Horizon, Heat and Aodh use."""
import logging
import uuid

from zaqarclient.queues.v2 import client
from zaqarclient.transport import errors

from support import matrix
from support.assertions import Failed, eq
from conformance.zaqar.zaqar_client import Zaqar


class Library(client.Client):
    """Sends a key as its token. The library's own way to get a token leads through Keystone."""

    def __init__(self, z):
        auth = {'backend': 'noauth', 'options': {'os_project_id': z.project}}
        super().__init__(f'{matrix.corner.scheme}://127.0.0.1:{z.ports[0]}', 2, {'auth_opts': auth})
        self.client_uuid, self.token = str(uuid.uuid4()), z.token

    def _request_and_transport(self):
        request, transport = super()._request_and_transport()
        transport.client.session.trust_env = False
        if self.token:
            request.headers['X-Auth-Token'] = self.token
        if matrix.corner.tls:
            request.cert = matrix.certificates() + '/http-ca.pem'
        return request, transport


def python_zaqarclient_works(node):
    logging.disable(logging.CRITICAL)
    z = Zaqar([node.zaqar])
    library = Library(z)
    queue = library.queue('q', force_create=True)
    queue.metadata(new_meta={'colour': 'green', '_default_message_ttl': 600})
    eq((z.get(z.queue)['colour'], [q.name for q in library.queues()[0]]), ('green', ['q']))
    queue.post([{'body': n} for n in range(4)])
    eq([(m.body, m.ttl) for m in queue.messages(echo=True)], [(n, 600) for n in range(4)])
    claim = queue.claim(ttl=100, grace=60, limit=2)
    first, _ = claim
    claim.update(ttl=200, grace=60)
    first.delete()
    claim.delete()
    eq([m.body for m in queue.pop(count=2)], [1, 2])
    eq((queue.stats['messages']['total'], list(library.subscriptions('q'))), (1, []))
    z.configure(max_messages=1)
    try:
        queue.post([{'body': 'one too many'}])
    except errors.ServiceUnavailableError:
        queue.delete()
        eq(z.names(), [])
    else:
        raise Failed('the library took a refused post for success')


def python_zaqarclient_manages_subscriptions(node):
    library = Library(Zaqar([node.zaqar]))
    subscription = library.subscription('q', subscriber='queue:copies', ttl=600, options={'a': 'b'})
    subscription.update({'ttl': 900})
    eq([(one.id, one.subscriber, one.ttl, one.options) for one in library.subscriptions('q')],
       [(subscription.id, 'queue:copies', 900, {'a': 'b'})])
    subscription.delete()
    eq(list(library.subscriptions('q')), [])
