#!/usr/bin/python3
"""Runs Debian's Keystone in the foreground on loopback, with SQLite and Fernet tokens. openstack_cloud.py starts it.

usage: keystone_server.py DIRECTORY PORT TLS_PORT     reads DIRECTORY/certs/http.pem and DIRECTORY/admin.password
"""
import os
import socketserver
import sqlite3
import ssl
import sys
import threading
import warnings
from wsgiref import simple_server

CONFIGURATION = '''[DEFAULT]
log_file = {0}/keystone.log
[database]
connection = sqlite:///{0}/keystone.db?timeout=30
sqlite_synchronous = false
[cache]
enabled = true
backend = dogpile.cache.memory_pickle
[identity]
password_hash_rounds = 4
[fernet_tokens]
key_repository = {0}/token-keys
[fernet_receipts]
key_repository = {0}/token-keys
[credential]
key_repository = {0}/credential-keys
[oslo_policy]
policy_file = {0}/policy.yaml
[oslo_messaging_notifications]
driver = noop
'''
directory, port, tls_port = sys.argv[1], int(sys.argv[2]), int(sys.argv[3])
flags = ['--config-file', f'{directory}/keystone.conf']


class Server(socketserver.ThreadingMixIn, simple_server.WSGIServer):
    daemon_threads, request_queue_size = True, 128


class Handler(simple_server.WSGIRequestHandler):
    def get_environ(self):
        return {**super().get_environ(), 'HTTPS': 'on' if self.server.server_port == tls_port else 'off'}

    def parse_request(self):
        """Logs each request before it is served, so that a client with a response finds it in the log."""
        valid = super().parse_request()
        if valid:
            with open(f'{directory}/requests.log', 'a') as log:
                log.write(f'{self.command} {self.path} {self.headers.get("X-Subject-Token", "")}\n')
        return valid

    def log_message(self, *_):
        pass


def manage(*words):
    """Runs keystone-manage in a forked process, because importing Keystone again would take seconds."""
    from keystone.cmd import cli
    child = os.fork()
    if child == 0:
        cli.main(['keystone-manage', *flags, *words])
        os._exit(0)
    if os.waitpid(child, 0)[1] != 0:
        sys.exit(f'keystone-manage {words[0]} failed')


def initialize():
    with open(flags[1], 'w') as file:
        file.write(CONFIGURATION.format(directory))
    database = sqlite3.connect(f'{directory}/keystone.db')
    database.execute('pragma journal_mode = wal')  # otherwise a request waits for its own lock
    database.close()
    owner = ('--keystone-user', str(os.getuid()), '--keystone-group', str(os.getgid()))
    manage('db_sync')
    manage('fernet_setup', *owner)
    manage('credential_setup', *owner)
    url = f'https://localhost:{tls_port}/v3'
    with open(f'{directory}/admin.password') as file:
        manage('bootstrap', '--bootstrap-password', file.read(), '--bootstrap-region-id', 'RegionOne',
               *(f'--bootstrap-{interface}-url={url}' for interface in ('public', 'internal', 'admin')))


def main():
    warnings.simplefilter('ignore')
    from keystone.server import wsgi
    initialize()
    sys.argv[1:] = flags
    application = wsgi.initialize_public_application()
    plain, secure = (simple_server.make_server('127.0.0.1', p, application, Server, Handler) for p in (port, tls_port))
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(f'{directory}/certs/http.pem', f'{directory}/certs/http.key')
    secure.socket = context.wrap_socket(secure.socket, server_side=True, do_handshake_on_connect=False)
    threading.Thread(target=secure.serve_forever, daemon=True).start()
    plain.serve_forever()


if __name__ == '__main__':
    main()
