#!/usr/bin/env test/python
"""Django's tasks on real nodes, with the client's wheel, the newest Django from PyPI, and PostgreSQL from conda-forge.
usage: django_test.py [--pre] [CASE...]"""
import sys

from support.cases import run_cases
from support.pypi_environment import continue_with_newest

if __name__ == '__main__':
    continue_with_newest('django', 'psycopg[binary,pool]', 'django-db-geventpool', 'gevent', 'selenium')
    from django.conf import settings
    settings.configure(TASKS={'default': {'BACKEND': 'django.tasks.backends.dummy.DummyBackend', 'QUEUES': []}})
    from frameworks.django_cases import CASES
    sys.exit(run_cases(CASES))
