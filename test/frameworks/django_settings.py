"""The manual's settings, with the options and the database that the test names."""
import json
import os

from django.db.backends.signals import connection_created
from django.dispatch import receiver

from support.manual_pages import blocks

INSTALLED_APPS, TASKS = [], {}
exec(blocks('deploy/manual/django.md', 'python')[0])
TASKS['default'].update(QUEUES=['default', 'mail', *os.environ.get('MORE_QUEUES', '').split()], OPTIONS=json.loads(os.environ['TASK_OPTIONS']))

if 'DATABASE_PORT' in os.environ:
    DATABASES = {'default': {'ENGINE': 'django.db.backends.postgresql', 'HOST': '127.0.0.1', 'PORT': os.environ['DATABASE_PORT'],
                             'NAME': 'postgres', 'USER': 'postgres', 'CONN_MAX_AGE': None}}
    if 'HAS_POOL' in os.environ:
        DATABASES['default'].update(CONN_MAX_AGE=0, OPTIONS={'pool': True})
    if 'HAS_GEVENT_POOL' in os.environ:
        DATABASES['default'].update(ENGINE='django_db_geventpool.backends.postgresql_psycopg3', CONN_MAX_AGE=0)
    to_break = iter(range(int(os.environ.get('BROKEN_CONNECTIONS', 0))))

    @receiver(connection_created)
    def break_connection(connection, **_):
        if next(to_break, None) is not None:
            connection.connection.close()
