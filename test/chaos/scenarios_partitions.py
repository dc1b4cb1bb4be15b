"""Scenarios of partitioned queues on six nodes."""
from support.partitioned import configure
from chaos import faults
from chaos.scenario_registry import scenario


def partition_leader(run):
    """The node that leads one of the partitions of `work`, chosen by the seed."""
    shard = run.rng.choice(run.stats('work')['by_partition'])['shard']

    def leader():
        page = run.world.members[0].ask('/admin/v1/shards')
        return page and page['complete'] and page['shards'][shard]['leader']
    return run.world.named(run.world.wait(leader, 30, f'a leader of shard {shard}'))


def grow(run, partitions, without):
    """Through the other nodes, and usually before the shards of `without` have new leaders."""
    endpoints = [m.endpoint for m in run.world.others(without)]
    for queue in ('work', 'keep'):
        configure(endpoints, f'{run.account}/{queue}', partitions=partitions)


def check_partitions(run, partitions):
    counts = [run.stats(queue)['partitions'] for queue in ('work', 'keep')]
    run.check(f'both queues have {partitions} partitions', counts == [partitions] * 2, counts)
    run.world.wait(lambda: all(p['visible'] for p in run.stats('keep')['by_partition']), 60, 'inserts in every partition')


@scenario(nodes=6, groups=True, partitions=3, pause=0.05)
def partitions_kill(run):
    """Queues with ordered groups grow while a leader is killed or frozen; then all nodes lose power."""
    for fault, partitions in (faults.killed, 4), (faults.frozen, 6):
        victim = partition_leader(run)
        with fault(run.world, victim):
            grow(run, partitions, without=victim)
            run.wait_for_writes(10)
            run.last(2)
        run.ready()
    run.world.cut_power(run.world.members, run.rng)
    run.world.start_missing()
    run.ready()
    run.last(2)
    check_partitions(run, 6)


@scenario(nodes=6, network=True, groups=True, partitions=3, pause=0.05)
def partitions_cut(run):
    """The queues grow while a leader is cut off, so that it returns with the old layout."""
    victim = partition_leader(run)
    with faults.parted(run.world, [victim], run.world.others(victim)):
        grow(run, 6, without=victim)
        run.wait_for_writes(10)
        run.last(3)
    run.ready()
    run.last(3)
    check_partitions(run, 6)


@scenario(nodes=6, dead=True, partitions=6, pause=0.05)
def partitions_moves(run):
    """Dead letters leave all partitions and are redriven, while the leaders of partitions are killed."""
    for _ in run.rounds(2):
        with faults.killed(run.world, partition_leader(run)):
            run.redrive()
            run.last(3)
        run.ready()
    run.check('messages were moved', run.arrived() > 0)
    check_partitions(run, 6)
