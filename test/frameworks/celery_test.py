#!/usr/bin/env -S PYTHONPATH=deploy/clients/python test/python --debian
"""Celery with Burrow as its broker and result backend. --newest takes Celery from conda-forge instead of Debian.
usage: celery_test.py [--full] [--newest] [CASE...]"""
import sys

from frameworks import celery_failures as failures
from frameworks import celery_features as features
from frameworks.deployment import continue_with_conda
from support.cases import run_cases

QUICK = (features.features, features.wrong_settings, features.foreign_messages)
FULL = (*QUICK, features.other_pools, features.routes_and_beat, features.shared_account, features.large_chord,
        failures.longer_than_hide, failures.sigterm, failures.node_killed, failures.chord_faults, failures.outage,
        failures.worker_cut_off, failures.children_replaced, failures.quota_exceeded, failures.task_kills_workers,
        failures.sender_in_outage, features.settings_return, features.wrong_access, features.production)

if __name__ == '__main__':
    if '--newest' in sys.argv:
        continue_with_conda('celery', 'gevent', 'redis-py')
    sys.exit(run_cases(QUICK, FULL))
