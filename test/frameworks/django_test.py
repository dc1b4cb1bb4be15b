#!/usr/bin/env -S PYTHONPATH=deploy/clients/python test/python
"""Django's tasks on real nodes, with Django and PostgreSQL from conda-forge. usage: django_test.py [CASE...]"""
import sys

from frameworks.deployment import continue_with_conda
from support.cases import run_cases

if __name__ == '__main__':
    continue_with_conda('django=6', 'psycopg')
    from django.conf import settings
    settings.configure(TASKS={'default': {'BACKEND': 'django.tasks.backends.dummy.DummyBackend', 'QUEUES': []}})
    from frameworks.django_cases import CASES
    sys.exit(run_cases(CASES))
