#!/usr/bin/env test/python
"""`burrow work` and the Python and JavaScript clients; see test/workers/README.md.
usage: workers_test.py [--full | --timing] [NAME...]"""
import sys

from support.burrow_node import TIMING, Checks
from workers import application_cases
from workers import client_cases
from workers import command_cases
from workers import connection_cases
from workers import fault_cases
from workers import large_cases
from workers import manual_cases
from workers import name_cases
from workers import progress_cases
from workers import result_cases
from workers import scenario_cases
from workers import shared_cases
from workers import sharing_cases
from workers.harness import FRONT_ENDS, one_node, run_selected, three_nodes

checks = Checks()


def run(service, shared=(), command=(), clients=(), senders=(), at_once=1):
    groups = ((shared, FRONT_ENDS), (command, FRONT_ENDS[:1]), (clients, FRONT_ENDS[1:]), (senders, sharing_cases.FRONT_ENDS))
    run_selected(service, checks, [(function, front_ends) for functions, front_ends in groups for function in functions], at_once)


def on_one_node():
    with one_node() as service:
        if TIMING:
            run(service, [shared_cases.throughput], [command_cases.overhead], [result_cases.last_look])
        else:
            run(service, (*shared_cases.QUICK, *progress_cases.QUICK, scenario_cases.late_key, scenario_cases.replaced_key,
                          scenario_cases.edited_key), command_cases.QUICK,
                (*scenario_cases.QUICK, *client_cases.QUICK, *connection_cases.QUICK), sharing_cases.QUICK, at_once=6)
            run(service, result_cases.SHARED, result_cases.COMMAND, result_cases.CLIENTS, [fault_cases.fault_script], at_once=6)
            run(service, name_cases.QUICK, clients=[name_cases.wrong_name, *large_cases.CLIENTS], at_once=6)


def on_three_nodes():
    with three_nodes() as service:
        run(service, (*shared_cases.FULL, *progress_cases.FULL, *scenario_cases.KEY_FILES, manual_cases.dead_letter_and_redrive),
            (*command_cases.FULL, manual_cases.shipped_files),
            (*client_cases.FULL, *scenario_cases.FULL, *connection_cases.FULL, progress_cases.rate_beside_busy_queue,
             progress_cases.group_rate_beside_busy_queue, progress_cases.low_rate_beside_busy_queue, sharing_cases.patched_runtime,
             progress_cases.idle_group_rate, progress_cases.distant_group_rate, progress_cases.group_rate_beside_changing_jobs,
             sharing_cases.current_gevent, application_cases.loaders, application_cases.generated_worker),
            (*sharing_cases.FULL, fault_cases.fault_scripts), at_once=3)
        run(service, result_cases.SHARED, (*result_cases.COMMAND, result_cases.result_in_shell),
            (result_cases.job_lookups, result_cases.thousands_of_waiters, result_cases.listed_results, result_cases.unlisted_results,
             result_cases.paced_rounds, result_cases.rounds_near_rate_limit, result_cases.first_look,
             result_cases.successive_results), at_once=3)
        run(service, name_cases.FULL, at_once=3)
        run(service, [shared_cases.leader_killed], clients=[application_cases.web_application, result_cases.result_programs])


if __name__ == '__main__':
    (on_three_nodes if '--full' in sys.argv else on_one_node)()
    sys.exit(checks.finish())
