"""Celery's URL and settings, and what a user can get wrong in them."""
import contextlib
import os
import signal
import socket
import warnings as python_warnings
from unittest import mock

import celery
from celery.result import allow_join_result
from kombu import Exchange, Queue
from kombu.common import Broadcast

from burrow.frameworks.advice import warn_once
from frameworks.celery_app import add, create, run
from frameworks.celery_deployment import TIMEOUT, CeleryDeployment
from frameworks.deployment import IS_INSTALLED, ForwardProxy, cluster_with_tls_and_keys, error_of, logged_warnings, variables_of
from support import matrix
from support.ports import free_ports

KEY = 'brw_0123456789abcdef_a_secret'
SCHEMES = {'burrow': 'http', 'burrows': 'https'}


def create_worker(app):
    """Does not start it."""
    with allow_join_result():  # which restores what the worker changes in this process
        app.WorkController(pool_cls='solo')


def warnings_at_start(url, options=None, **settings):
    """Sends no request."""
    with logged_warnings() as logged:
        app = create({'broker_url': url, 'result_backend': url, 'broker_transport_options': options or {}, **settings})
        app.connection().transport
        error_of(lambda: app.backend)
    return logged


def schemes(checks):
    """No node is at the port, so that the error shows which protocol each scheme stands for."""
    port, = free_ports(1)
    for scheme, protocol in SCHEMES.items():
        url = f'{scheme}://:{KEY}@127.0.0.1:{port}/v1.0/shop'
        app = create({'broker_url': url, 'result_backend': url, 'broker_transport_options': {'deadline': 0.01, 'prefix': 'own.'}})
        for role, call in (('broker', lambda: app.send_task('add')), ('backend', lambda: app.AsyncResult('id').state)):
            error = error_of(call)
            checks.check(f'{scheme}:// is a {role} that uses {protocol}', f'no response from {protocol}://127.0.0.1:{port}' in error, error)
        checks.equal('the backend inherits the options', app.backend._service.options.prefix, 'own.')
        published = [app.connection().as_uri(), app.backend.as_uri(), app.conf.table(), app.bugreport()]
        checks.check('nothing shows the key', 'a_secret' not in str(published), published)
        app = create({'broker_url': url, 'broker_read_url': url})
        error = error_of(lambda: create_worker(app))
        checks.check('a worker refuses a key in broker_read_url', 'would publish' in error, error)
        error = error_of(create({'broker_url': url, 'result_backend': 'rpc://', 'broker_transport_options': {'prefix': scheme}}).connection().connect)
        checks.check("the transport finds its application's settings", 'rpc://' in error, error)


def entry_point(checks):
    first_line = 'import kombu.serialization' if IS_INSTALLED else 'import burrow_kombu'
    without_entry_points = 'import importlib.metadata as m; m.entry_points = lambda **_: (); ' if IS_INSTALLED else ''
    scripts = {
        'registering the schemes imports neither Celery nor the client':
            f'{first_line}; import sys, kombu.transport as t; assert "burrows" in t.TRANSPORT_ALIASES and not {{"celery", "burrow"}} & set(sys.modules)',
        'it does not fail with an unknown kombu': 'import kombu.transport as t; del t.TRANSPORT_ALIASES; import burrow_kombu',
        'a copy of the directory `burrow` is enough':
            without_entry_points +
            'import sys, kombu; sys.modules["burrow_kombu"] = None; import burrow.celery; kombu.Connection("burrow://localhost/v1.0/a").transport',
        'plain kombu needs one import': 'import burrow.celery, kombu; assert kombu.Connection("burrow://localhost/v1.0/a").transport.driver_name == "burrow"',
    }
    with CeleryDeployment() as site:
        for name, script in scripts.items():
            process = site.python('-c', script)
            checks.equal(name, (process.exit_code(), process.output()), (0, ''))


def wrong_expiry(checks):
    with CeleryDeployment() as site:
        for expires in (-1, '1d', (3600,)):
            with logged_warnings() as logged:
                site.configure(result_expires=expires, task_track_started=True)
                result = add.delay(1, 1)
            checks.check(f'{expires!r} gets a warning', len(logged) == 1 and '`result_expires`' in logged[0] and 'one day' in logged[0], logged)
        worker = site.worker('solo')
        checks.equal('a task runs', result.get(TIMEOUT), 2)
        checks.equal('its result is kept for a day', {-(-each['ttl'] // 3600) for each in site.messages('celery.results') if each['id'] == result.id}, {24})
        checks.check('and the worker warns too', '`result_expires`' in worker.output(), worker.output())


def wrong_settings(checks):
    def check_error(name, call, advice):
        error = error_of(call)
        checks.check(f'{name} mentions {advice}, and no key', advice in error and 'a_secret' not in error, error)
        checks.equal('nor does a variable', [each[:300] for each in variables_of(call) if 'a_secret' in each], [])

    with CeleryDeployment() as site:
        address = f'127.0.0.1:{site.node.http}'
        url = f'burrow://:brw_a_secret@{address}/v1.0/shop'
        for settings, advice in (
                ({'url': url + '/queue'}, '/v1.0/ACCOUNT'),
                ({'url': url.replace('//:', '//')}, 'as the password'),
                ({'url': f'{url};{url}'}, '`nodes`'),
                ({'url': f'{url},{url}'}, '`nodes`'),
                ({'url': url.replace('/v1.0', f',{address}/v1.0').replace(f':{site.node.http},', ',')}, '`nodes`'),
                ({'url': f'{url}/{KEY}'}, 'wrong place'),
                ({'options': {'nodes': 5}}, '`nodes` must be'),
                ({'options': {'nodes': [KEY]}}, '`nodes` must be'),
                ({'options': {'nodes': 'localhost:port'}}, '`nodes` must be'),
                ({'options': {'ca_file': 5}}, '`ca_file` must be'),
                ({'options': {'proxy_url': 'socks5://localhost'}}, '`proxy_url` must be'),
                ({'url': url.replace('burrow', 'burrows'), 'options': {'ca_file': 'missing'}}, 'cannot read'),
                ({'broker_connection_timeout': 'soon', 'options': {'prefix': 'soon.'}}, '`broker_connection_timeout` must be'),
                ({'options': {'key': 'brw_a_secret'}}, 'as the password'),
                ({'options': {'key_file': 'token = brw_a_secret'}}, '`key_file` contains a key'),
                ({'url': url, 'options': {'key_file': 'file'}}, 'either the key as the password'),
                ({'options': {'queue_name_prefix': 'a-'}}, '`prefix`'),
                ({'options': {'queue_prefix': 'a-'}}, 'rename it to `prefix`'),
                ({'options': {'priority_steps': [0, 9]}}, 'ImproperlyConfigured: Burrow does not use the transport option `priority_steps`'),
                ({'options': {'queue_order_strategy': 'priority'}}, 'own workers'),
                ({'options': {'predefined_queues': {'a': {'url': 'https://localhost/b'}}}}, '`task_routes`'),
                ({'options': {'hide': 'long'}}, '`hide` must be'),
                ({'options': {'hide': 0}}, ': `hide` must be at least 1 and at most'),
                ({'options': {'deadline': 0}}, ': `deadline` must be above 0'),
                ({'options': {'key_file': str(site.directory / 'missing')}}, 'cannot read'),
                ({'url': url.replace(address, f'127.0.0.1:{free_ports(1)[0]}'), 'options': {'deadline': 0.2}}, 'a node is running'),
                ({'result_backend': 'rpc://', 'options': {'prefix': 'rpc.'}}, 'rpc://')):
            site.configure(**settings)
            check_error('the error', lambda: add.delay(1, 1), advice)
        for scheme in SCHEMES:
            check_error("the broker's error", site.configure(f'{scheme}://:{KEY}/v1.0/shop').connection, 'no valid HOST[:PORT]')
        error = error_of(site.configure('amqp://127.0.0.1:port').connection)
        checks.check("another broker's error is kombu's", error.startswith('ValueError'), error)
        for settings, advice in (({'broker_url': url.replace('burrow', 'burrow+https')}, 'start with burrows://'),
                                 ({'broker_url': url + '?ssl_cert_reqs=none'}, 'URL takes no `ssl` parameters'),
                                 ({'broker_use_ssl': {'ssl_cert_reqs': 0}}, '`broker_use_ssl`')):
            check_error("the broker's error", lambda: site.configure(**settings).connection().transport, advice)
        for settings, advice in (({'result_backend': f'{url};{url}'}, '`nodes`'), ({'result_backend': f'{url},{url}'}, '`nodes`'),
                                 ({'result_backend': f'burrow://:{KEY}/v1.0/shop'}, 'wrong place'),
                                 ({'result_backend': url + '/queue'}, '/v1.0/ACCOUNT'),
                                 ({'result_serializer': 'jsno'}, '`result_serializer`'),
                                 ({'result_backend_transport_options': '{}'}, '`result_backend_transport_options`')):
            check_error("the backend's error", lambda: site.configure(**settings).backend, advice)
        wrong = site.configure(f'burrow://:{KEY}/v1.0/shop')
        error_of(wrong.connection)
        checks.check('a wrong URL does not stop another application', site.configure().connection().connect())
        error = error_of(lambda: add.delay('x' * (17 << 20), ''))
        checks.check('a task that is too large fails with advice', 'Pass a reference' in error and 'raise' not in error, error)


def wrong_access(checks):
    with CeleryDeployment(cluster_with_tls_and_keys()) as site:
        key = site.worker_key('celery*')
        url = f'burrows://:{key}@127.0.0.1:{site.node.front}/v1.0/shop'
        for wrong_url, advice in ((url, '`ca_file`'), (url.replace('burrows', 'burrow'), 'start the URL with burrows://'),
                                  (url.replace(f':{site.node.front}/', f':{free_ports(1)[0]}/'), 'a node is running')):
            site.configure(wrong_url, {'deadline': 0.2})
            error = error_of(lambda: add.delay(1, 1))
            checks.check(f'the error mentions only {advice}', advice in error and 'ca_file' not in error.replace(advice, ''), error)
        options = {'ca_file': matrix.certificates() + '/http-ca.pem'}
        site.configure(url.replace(key, key + '\n'), options)
        checks.equal('a key can end with a newline', error_of(lambda: add.delay(1, 1).state), "no error, but 'PENDING'")
        site.configure(url, options)
        worker = site.celery('worker', '-P', 'solo', '-Q', 'celery,mail')
        worker.exit_code()
        output = worker.output()
        checks.check('an error names the forbidden queue, and no warning does', 'Burrow: shop/mail: ' in output and 'mail has no settings' not in output, output)
        with logged_warnings() as logged:
            add.apply_async([1, 1], queue='celery-new')
        checks.check('the advice for a queue without settings has a rule', 'dead_letter.queue=celery.dead' in str(logged), logged)


def settings_as_text(checks):
    with CeleryDeployment() as site, logged_warnings() as logged:
        app = site.configure(options={'hide': '60', 'deadline': '5.5', 'nodes': None, 'prefix': None, 'ca_file': '', 'max_retries': '2'},
                             result_expires='3600', result_failure_expires='60', result_cache_max='1', broker_connection_timeout='4',
                             result_backend_transport_options=None)
        ids = [add.delay(1, 1).id for _ in range(2)]
        for id in ids:
            app.backend.mark_as_done(id, 2)
        app.backend.mark_as_failure('failed', KeyError())
        checks.equal('results are stored and read', [app.AsyncResult(id).get(TIMEOUT) for id in ids], [2, 2])
        checks.equal('with their times to live', [-(-each['ttl'] // 60) for each in site.messages('celery.results')], [60, 60, 1])
        checks.equal('and no warning', logged, [])


def warnings(checks):
    url = f'burrow://127.0.0.1:{free_ports(1)[0]}/v1.0/shop'
    for ending, account in ((' ', "'shop '"), ('"', """'shop"'"""), ('-eu # local', "'shop-eu '")):
        logged = warnings_at_start(url + ending)
        checks.check(f'one warning names the account {account}', len(logged) == 1 and account in logged[0], logged)
    remote = f'://:{KEY}@queue.example.com/v1.0/shop'
    logged = warnings_at_start('burrow' + remote)
    checks.check('a key without TLS gets one warning', len(logged) == 1 and 'burrows://' in logged[0] and KEY not in logged[0], logged)
    for silent in ('burrows' + remote, 'burrow://queue.example.com/v1.0/shop', f'burrow://:{KEY}@localhost/v1.0/a.b', f'burrow://:{KEY}@[::1]/v1.0/shop'):
        checks.equal(f'{silent} gets none', warnings_at_start(silent), [])
    for options, settings, advice in (({'visibility_timeout': 5}, {}, 'its options are'), ({'proxy': 'socks5://localhost'}, {}, 'ca_file, proxy_url'),
                                      ({}, {'result_chord_expires': 5}, '30 days'), ({}, {'result_cache_max': 'many'}, '`result_cache_max`')):
        logged = warnings_at_start(url, options, **settings)
        checks.check(f'a warning mentions {advice}', advice in str(logged), logged)
    checks.equal('queues that take turns get none', warnings_at_start(url, {'queue_order_strategy': 'round_robin'}), [])
    shared = {'priority_steps': [0, 9]}
    app = create({'broker_url': 'redis://localhost', 'broker_transport_options': shared, 'result_backend': url, 'result_backend_transport_options': shared})
    checks.check("the backend accepts another broker's options", error_of(lambda: app.backend).startswith('no error'))
    if celery.VERSION >= (5, 7):
        with python_warnings.catch_warnings(record=True) as caught:
            warnings_at_start(url, result_compression='gzip')
        checks.check('Celery warns of result_compression', any('The Burrow result backend' in str(each.message) for each in caught))
    with logged_warnings() as logged:
        create_worker(create({'broker_url': url, 'task_acks_on_failure_or_timeout': False}))
    checks.check('a worker that rejects failed tasks says where they go', 'becomes a dead letter' in str(logged), logged)
    for version, count in (((5, 7, 9), 0), ((5, 8, 0), 1)):
        with mock.patch('celery.VERSION', version), logged_warnings() as logged:
            warn_once.cache_clear()
            create_worker(create({'broker_url': url}))
        checks.equal(f'Celery {version} gets {count} lines about its version', sum('is newer than 5.7' in text for text in logged), count)


def durable_fanout(checks):
    def is_refusal(text):
        return all(word in text for word in ('NotImplementedError', "'mail'", 'Broadcast', 'topic', "'#'"))

    with CeleryDeployment() as site:
        with site.configure().connection() as connection:
            for queue in (Broadcast('all'), Broadcast('kept', queue='kept', auto_delete=False), site.app.control.mailbox.get_queue('w'),
                          site.app.events.Receiver(connection).queue):
                queue(connection.default_channel).declare()
            error = error_of(Queue('mail', Exchange('orders', 'fanout'))(connection.default_channel).declare)
        checks.check('only a durable queue on a fanout exchange is refused', is_refusal(error), error)
        site.configure(has_durable_fanout=True)
        for route in ({'queue': 'mail'}, {'exchange': 'orders', 'routing_key': 'any', 'declare': []}):
            error = error_of(lambda: add.apply_async([1, 1], **route))
            checks.check(f'so is a task for {route}', is_refusal(error), error)
        checks.check('but not one for another queue', add.delay(1, 1).id)
        for pool in ('prefork', 'gevent'):
            worker = site.celery('worker', '-P', pool, '-c', '1')
            worker.exit_code()
            checks.check(f'{pool}: a worker does not start', is_refusal(worker.output()), worker.output())


def keys_in_frames(checks):
    def interrupt(*_):
        raise KeyboardInterrupt

    with CeleryDeployment(cluster_with_tls_and_keys()) as site, socket.create_server(('127.0.0.1', 0)) as silent:
        options = {'ca_file': matrix.certificates() + '/http-ca.pem', 'deadline': 0.1}
        key = site.worker_key('other')
        urls = {'a refusal': f'burrows://:{key}@127.0.0.1:{site.node.front}', 'a closed port': f'burrow://:{key}@127.0.0.1:{free_ports(1)[0]}',
                'a silent node': f'burrow://:{key}@127.0.0.1:{silent.getsockname()[1]}'}

        def check(name, call):
            frames = variables_of(call)
            checks.equal(f'no variable shows the key after {name}', (len(frames) > 3, [each[:300] for each in frames if key[-20:] in each]), (True, []))

        for name, url in urls.items():
            app = site.configure(url + '/v1.0/shop', options)
            check(name, lambda: add.delay(1, 1))
            check(name + ' in the backend', lambda: app.AsyncResult('id').state)
        queue = app.backend._service.results()
        check('a timeout while the body is sent', lambda: queue.settle(['x' * (32 << 20)], 0.2))
        previous = signal.signal(signal.SIGALRM, interrupt)
        signal.alarm(2)
        check('an interruption', lambda: queue.settle(['x' * (32 << 20)], TIMEOUT))
        signal.signal(signal.SIGALRM, previous)


def proxy(checks):
    origin = f'127.0.0.1:{free_ports(1)[0]}'
    with CeleryDeployment() as site, contextlib.closing(ForwardProxy(site.node.http, f'http://{origin}')) as forwarder:
        site.configure(f'burrow://{origin}/v1.0/shop', {'deadline': 0.1})
        with mock.patch.dict(os.environ, https_proxy=forwarder.url):
            error = error_of(lambda: add.delay(1, 1))
        checks.check('the error advises the option', 'pass the option `proxy_url`' in error, error)
        site.configure(options={'ca_file': True})
        checks.check('a URL without TLS ignores `ca_file`', add.apply_async([1, 1], queue='direct').id)
        site.configure(f'burrow://{origin}/v1.0/shop', {'proxy_url': forwarder.url.replace('//', '//ann:a_secret@')})
        site.worker('solo')
        checks.equal('which the broker and the backend use', run.delay('proxied').get(TIMEOUT), 'proxied')
        inspect = site.app.control.inspect(timeout=TIMEOUT, limit=1)
        for name, text in (('inspect conf', inspect.conf()), ('inspect stats', inspect.stats()), ('inspect report', inspect.report()),
                           ('report', site.app.bugreport())):
            checks.check(f'{name} shows the proxy without its password', forwarder.url[7:] in str(text) and 'a_secret' not in str(text), text)
