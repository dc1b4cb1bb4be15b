#!/usr/bin/python3
"""Debian's Horizon with private directories, so that a test can install the plug-in without changing the system.

usage: horizon_server.py DIRECTORY KEYSTONE_URL CA_FILE serve PORT
       horizon_server.py DIRECTORY KEYSTONE_URL CA_FILE ARGUMENT...      a Django management command
DIRECTORY/local extends openstack_dashboard/local.
"""
import os
import socketserver
import sys
import types
import warnings
from wsgiref import simple_server


class Server(socketserver.ThreadingMixIn, simple_server.WSGIServer):
    daemon_threads, request_queue_size = True, 128


def configure(directory, keystone_url, ca_file):
    # Replaces the packaged local settings, which write a key below /var/lib.
    own = sys.modules['local.local_settings'] = types.ModuleType('local.local_settings')
    vars(own).update(
        SECRET_KEY='test', ALLOWED_HOSTS=['127.0.0.1'], OPENSTACK_KEYSTONE_URL=keystone_url, OPENSTACK_SSL_CACERT=ca_file,
        SESSION_ENGINE='django.contrib.sessions.backends.file', SESSION_FILE_PATH=directory,
        AVAILABLE_THEMES=[('default', 'Default', 'themes/default')],  # each theme takes many seconds to compile
        LOGGING={'version': 1, 'disable_existing_loggers': False, 'root': {'handlers': ['all'], 'level': 'WARNING'},
                 'handlers': {'all': {'class': 'logging.StreamHandler'}}})
    from openstack_dashboard import local
    from openstack_dashboard.local import enabled
    local.__path__.append(f'{directory}/local')
    enabled.__path__.append(f'{directory}/local/enabled')
    from openstack_dashboard import settings
    settings.STATIC_ROOT = f'{directory}/static'  # Debian's local_settings.d has overridden it
    os.environ['DJANGO_SETTINGS_MODULE'] = settings.__name__


def serve(static_root, port):
    from django.contrib.staticfiles.handlers import StaticFilesHandler
    from django.core.wsgi import get_wsgi_application
    from django.views import static

    class WithCollectedFiles(StaticFilesHandler):
        def serve(self, request):
            return static.serve(request, self.file_path(request.path), static_root)

    simple_server.make_server('127.0.0.1', port, WithCollectedFiles(get_wsgi_application()), Server).serve_forever()


def main():
    directory, keystone_url, ca_file, *words = sys.argv[1:]
    warnings.showwarning = lambda *_, **__: None
    configure(directory, keystone_url, ca_file)
    if words[0] == 'serve':
        serve(f'{directory}/static', int(words[1]))
    else:
        from django.core.management import execute_from_command_line
        execute_from_command_line(['manage.py', *words])


if __name__ == '__main__':
    main()
