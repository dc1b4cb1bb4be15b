#!/usr/bin/env -S PYTHONPATH=deploy/clients/python test/python --debian
"""Celery with Burrow as its broker and result backend. Debian's Celery uses the client in this checkout.
usage: celery_test.py [--full] [--newest [--pre | --previous]] [CASE...]
  --newest    installs the client's wheel, and the newest Celery from PyPI; with --pre, also a pre-release
  --previous  takes Celery 5.6 instead"""
import sys

from frameworks import celery_cancellations as cancellations
from frameworks import celery_contracts as contracts
from frameworks import celery_defaults as defaults
from frameworks import celery_failures as failures
from frameworks import celery_features as features
from frameworks import celery_incidents as incidents
from frameworks import celery_kept as kept
from frameworks import celery_patches as patches
from frameworks import celery_settings as settings
from frameworks import celery_workers as workers
from support.cases import run_cases
from support.pypi_environment import continue_with_newest

QUICK = (features.features, features.foreign_messages, settings.schemes, settings.wrong_settings, settings.settings_as_text,
         settings.warnings, contracts.results_cross_processes, contracts.limited_lookups, patches.declarations, patches.hidden_keys,
         contracts.lowered_priorities, patches.sender_in_outage, patches.prompt_acknowledgements, patches.acknowledged_in_outage,
         patches.removed_tasks, contracts.lone_waiter, contracts.many_waiters, contracts.refused_waiters, contracts.shared_claims,
         incidents.kept_failures, incidents.on_call, workers.running_times, workers.retries_and_run_now,
         defaults.rejected_tasks, defaults.masked_retries, settings.durable_fanout)
FULL = (*QUICK, features.other_pools, features.routes_and_beat, features.shared_account, features.large_chord,
        failures.longer_than_hide, failures.sigterm, failures.body_without_callbacks,
        cancellations.cold_shutdown, cancellations.cold_shutdown_with_early_acknowledgement,
        cancellations.cancelled_at_connection_loss, cancellations.terminated_tasks,
        failures.node_killed, failures.chord_faults, failures.outage,
        failures.worker_cut_off, failures.children_replaced, failures.quota_exceeded, failures.task_kills_workers,
        features.settings_return, features.production, features.readme, settings.wrong_access, settings.entry_point,
        settings.keys_in_frames, settings.proxy, contracts.busy_worker, contracts.rate_beside_backlog, contracts.revoke_cost,
        contracts.released_task_is_next, contracts.simultaneous_tasks, contracts.idle_pool,
        settings.wrong_expiry, contracts.expected_refusals,
        contracts.fifo_queue, contracts.shared_sets, patches.many_removed_tasks, patches.forbidden_consumer, patches.missing_methods,
        incidents.kept_failures_elsewhere, incidents.rerun_with_worker_key,
        kept.failing_hooks, kept.failing_hooks_elsewhere, kept.eventlet_pool, kept.memory_errors, kept.result_backend_down, kept.uncounted_parts,
        defaults.refused_rejections, defaults.refused_copies, defaults.unhandled_failures, defaults.early_acknowledgement_in_outage,
        kept.automatic_rule, kept.deleted_rule, kept.rule_beyond_limits, kept.fifo_with_worker_key,
        workers.running_times_elsewhere, workers.early_acknowledgement, workers.unnamed_worker,
        incidents.incidents)

if __name__ == '__main__':
    if '--newest' in sys.argv:
        continue_with_newest('celery', 'celery==5.6.*' if '--previous' in sys.argv else 'celery', 'gevent', 'eventlet',
                             'kombu[redis]', 'selenium')
    sys.exit(run_cases(QUICK, FULL))
