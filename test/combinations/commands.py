"""Which features cover each command of the CLI. test/lint/combined_commands.py requires one entry for every command.

A name also stands for the commands that begin with it. A feature may send the command's request itself."""

COVERED_BY: dict[str, tuple[str, ...]] = {
    'queue put': ('batches', 'named_ids', 'delays', 'ttl'),
    'queue take': ('max_claimed', 'take_rate'),
    'queue settle': ('outcomes',),
    'queue run': ('endings',),
    'queue purge': ('purge', 'purge_by_age'),
    'queue create': ('recreate',),
    'queue delete': ('recreate',),
    'queue settings': ('fifo_groups', 'reject', 'dead_letters', 'partition_growth'),
    'queue pause': ('pause',),
    'queue resume': ('pause',),
    'queue redrive': ('redrive', 'redrive_to'),
    'queue import': ('export',),
    'topic create': ('topic',),
    'topic publish': ('topic',),
    'subscription create': ('queue_subscription', 'webhook'),
    'schedule set': ('schedules',),
    'schedule pause': ('schedules',),
    'tenant set': ('quota', 'rate'),
    'tenant delete': ('tenant_delete',),
    'backup create': ('backup',),
    'restore': ('backup',),
}

# These change queues, but no feature covers them.
LEFT_OUT: dict[str, tuple[str, ...]] = {
    'the progress check runs it instead': ('work',),
    'it only sends the requests of other commands': ('apply', 'bench', 'tenant prune'),
    'the ledger has no route that changes or ends': ('topic delete', 'subscription set', 'subscription delete'),
    'the scenarios share one cluster': ('node', 'shard', 'rebalance', 'recover', 'upgrade finalize'),
    'no step exists for it': ('queue retry', 'queue erase', 'queue cancel', 'subscription pause', 'subscription resume',
                              'subscription rotate', 'subscription retry', 'schedule resume', 'schedule run',
                              'schedule delete', 'tenant suspend', 'tenant resume', 'serve'),
}

CHANGES_NO_QUEUE: tuple[str, ...] = (
    'queue peek', 'queue show', 'queue tasks', 'queue list', 'queue dead', 'queue messages', 'queue why', 'queue takers',
    'queue history', 'queue tail', 'queue export', 'topic list', 'topic show', 'subscription list', 'subscription show',
    'subscription test', 'schedule list', 'schedule show', 'tenant usage', 'tenant create', 'tenant list',
    'tenant revoke-urls', 'backup list', 'backup delete', 'backup status', 'backup cancel', 'backup verify',
    'upgrade status', 'export', 'config', 'key', 'cert', 'auth', 'status', 'top', 'doctor', 'members', 'shards', 'events',
    'queue errors', 'queue kinds', 'queue finished', 'queue job', 'queue parts', 'queue result', 'audit', 'context', 'simulate',
    'completion', 'version')
