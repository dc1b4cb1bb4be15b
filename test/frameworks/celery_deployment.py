"""A deployment with the Celery application. The test's own process is the sender."""
import json

from kombu import pools

from frameworks import celery_app
from frameworks.deployment import Deployment
from support.stand_in import StandIn

POOLS = ('prefork', 'threads', 'solo', 'gevent')
ALL_POOLS = (*POOLS, 'eventlet')
TIMEOUT = 60


class RecordingProxy(StandIn):
    def __init__(self, port):
        super().__init__(port)
        self.requests = []
        self.celery_url = self.url.replace('http', 'burrow') + '/v1.0/shop'

    def answer(self, request):
        self.requests.append(f'{request.command} {request.path}')
        super().answer(request)


class CeleryDeployment(Deployment):
    def configure(self, url=None, options=None, **settings):
        """Returns the application that the tasks and later workers use."""
        self.url = url or f'burrow://127.0.0.1:{self.node.http}/v1.0/shop'
        self.settings = {'broker_url': self.url, 'result_backend': self.url, 'broker_transport_options': options or {},
                         'broker_connection_retry_on_startup': True, **settings}
        self.app = celery_app.create(self.settings)
        return self.app

    def celery(self, *arguments, **settings):
        return self.python('-m', 'celery', '-A', 'frameworks.celery_app:app', *arguments,
                           SETTINGS=json.dumps({**self.settings, **settings}), C_FORCE_ROOT='1')

    def worker(self, pool='prefork', *arguments, **settings):
        worker = self.celery('worker', '-P', pool, '-c', '2', '-l', 'info', '-n', f'w{len(self.processes)}@test',
                             *arguments, **settings)
        worker.wait_for_output(' ready.')
        return worker

    def __exit__(self, *error):
        pools.reset()
        super().__exit__(*error)
