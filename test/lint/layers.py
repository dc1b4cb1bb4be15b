#!/usr/bin/env python3
"""Who may include what: node -> actors -> cluster -> cluster/base, and the libraries that each room may know.

usage: layers.py [--root DIR]     prints `file:line: what is wrong`; exit 1 if anything is
"""
import collections
import os
import re
import sys
from collections.abc import Callable, Iterator

sys.dont_write_bytecode = True
from source_tree import files_of, root_of  # noqa: E402

# Rooms of cluster/ and what each may include besides itself and base.
ROOMS = {
    'base': set(),
    'queue': {'storage'},
    'raft': set(),
    'membership': set(),
    # What it places are a group's members, on nodes that membership calls alive or dead.
    'placement': {'raft', 'membership'},
    'routing': {'queue', 'placement'},
    'schedule': {'queue', 'routing'},
    'storage': set(),
    # Who may do what; knows nothing of queues but their names.
    'identity': set(),
    'sim': {'raft', 'replica', 'queue', 'storage', 'codec', 'backup', 'placement', 'routing', 'schedule'},
    'backup': {'queue', 'raft', 'replica', 'storage', 'codec', 'placement'},
    'codec': {'queue', 'raft', 'membership', 'placement', 'storage', 'identity'},
    'replica': {'queue', 'raft', 'storage', 'codec', 'placement'},
}
# Folders of the other layers, from the lowest to the highest: each may include those before it.
FOLDERS = {
    'actors': ['common', 'transport', 'replica', 'forwarding', 'queue', 'membership', 'identity', 'supervision',
               'text', 'filters', 'dispatch', 'webhooks', 'gateway', 'scheduler'],
    'node': ['base', 'offline', 'admin', 'dashboard', 'server', 'cli', 'packaged'],
}
# Subfolders, from the lowest to the highest: each may include those before it. PLUGINS stands for every subfolder that
# its row does not name. Only the plug-in itself, its list in PLUGIN_LISTS and tests may include a plug-in's headers.
# LOOSE stands for the files directly in the folder.
PLUGINS, LOOSE = '*', '.'
SUBFOLDERS = {
    'cluster/queue': ['types', 'records', 'indexes', 'commands', LOOSE],
    'actors/gateway': ['api', 'access', PLUGINS, 'server'],
    'actors/webhooks': ['rules', LOOSE],
    'node/admin': ['common', 'doctor', 'tasks', 'backup', 'survey', 'health', 'messages', 'queues',
                   'metrics', 'identity', 'api'],
    'node/cli': ['client', 'output', 'names', 'commands', LOOSE],
}
# The commands of one noun include those of another only as listed here.
CLI_NOUN = re.compile(r'node/cli/commands/(\w+)/')
CLI_NOUN_USES = {'topic': {'queue'}, 'config': {'definitions'}, 'serve': {'definitions', 'work'}}
PLUGIN_LISTS = {'actors/gateway': 'node/server/dialects.cpp'}
# The parts of one plug-in, from the lowest to the highest. Its other files are above all of them.
AWS, AWS_PARTS = 'actors/gateway/aws/', ['common', 'sqs', 'sns', 'sts']
# Its records are not internal: backups, repairs and caches read the stored format.
QUEUE_INTERNALS = re.compile(r'cluster/queue/(indexes|commands)/')
# These may not include the machine's commands, even indirectly, so that a new command or field does not recompile them.
COMMANDS = 'cluster/queue/types/command.hpp'
WITHOUT_COMMANDS = ('actors/transport/', 'node/admin/api/', 'node/admin/doctor/', 'node/base/', 'node/cli/')
WITH_COMMANDS = {
    'node/admin/api/admin_api.cpp',  # passes redrives from the gateway to their service
    'node/admin/api/admin_context.cpp',  # creates that service
    'node/base/metrics.cpp',  # lists the metrics of the scheduler and the webhook sender
    'node/cli/commands/simulate/simulator.cpp',  # runs the machine
}
# Limits that belong to one layer. Headers that most of the tree includes must not pass them on.
LAYER_LIMITS = re.compile(r'(actors|cluster)/.*_limits\.hpp$')
WITHOUT_LAYER_LIMITS = ('cluster/base/', COMMANDS, 'cluster/queue/types/query.hpp', 'cluster/routing/operation.hpp')
ROCKS = re.compile(r'(cluster/storage/rocks|test/(cluster/storage|support/storage|bench))/')
PROTO = re.compile(r'(cluster/codec|actors|test)/')
CAF = re.compile(r'(actors|node|test)/')
# The views reach the shards only through node/admin/common/shard_client.hpp, so that tests can run them without actors.
VIEWS = re.compile(r'node/admin/(survey|health|messages|queues|metrics)/')
USES_CAF = re.compile(r'\bcaf::|<caf/')
# The dialect contract is pure: text to operation, result to text.
DIALECT_CONTRACT = re.compile(r'actors/gateway/api/(dialect\w*|http)\.[ch]pp$')
THREADS = re.compile(r'<(thread|mutex|shared_mutex|condition_variable|future|stop_token|semaphore|barrier|latch)>')
# <chrono> is for durations; a clock in cluster/ is tidy.py's finding.
SYSTEM = re.compile(r'<(sys/\w+|netinet/.*|arpa/.*|fcntl|unistd|fstream|filesystem|iostream|random|ctime)(\.h)?>')
FILES = re.compile(r'cluster/storage/rocks/')
SOURCES_MAX = 30
TOP = {'CMakeLists.txt', 'README.md', 'LICENSE', 'actors', 'proto', 'node', 'cluster', 'deploy', 'test'}
GENERATED = re.compile(r'(proto/\w+\.pb\.h|node/version\.hpp)$')
INCLUDE = re.compile(r'\s*#\s*include\s*([<"])([^">]+)[">]')


def room_of(path):
    parts = path.split('/')
    return parts[1] if parts[0] == 'cluster' and len(parts) > 2 else None


def subfolder_of(path):
    """(folder, subfolder, rank) by SUBFOLDERS. The rank is None for a file that the table gives no place."""
    for folder, order in SUBFOLDERS.items():
        if path.startswith(folder + '/'):
            name, slash, _ = path[len(folder) + 1:].partition('/')
            name = name if slash else LOOSE
            listed = name if name in order or not slash else PLUGINS
            return folder, name, order.index(listed) if listed in order else None
    return None, None, None


def is_plugin(path):
    folder, _, rank = subfolder_of(path)
    return rank is not None and SUBFOLDERS[folder][rank] == PLUGINS


def subfolder_include(path, target):
    """Findings for an include of a file that SUBFOLDERS covers."""
    (own_folder, own, own_rank), (folder, other, rank) = subfolder_of(path), subfolder_of(target)
    if rank is None or (own_folder, own) == (folder, other):
        return
    if is_plugin(target):
        if path != PLUGIN_LISTS[folder] and not path.startswith('test/'):
            yield f'{folder}/{other} is a plug-in: only {PLUGIN_LISTS[folder]} may include it'
    elif own_folder == folder and own_rank is not None and rank > own_rank:
        yield f'{folder}/{own} is below {target if other == LOOSE else f"{folder}/{other}"} and may not include it'


def aws_rank(path: str) -> int:
    part = path.removeprefix(AWS).split('/')[0]
    return AWS_PARTS.index(part) if part in AWS_PARTS else len(AWS_PARTS)


def own_include(path, target, root):
    """Findings for an include of our own, written from the root."""
    layer, to = path.split('/')[0], target.split('/')[0]
    if GENERATED.match(target):
        if target.endswith('.pb.h') and not PROTO.match(path):
            yield f'generated protobuf ({target}) is for cluster/codec and actors/ only'
        return
    if not os.path.isfile(os.path.join(root, target)):
        yield f'"{target}" is not a file, seen from the repository root'
    below = {'cluster': {'cluster'}, 'actors': {'cluster', 'actors'}, 'node': {'cluster', 'actors', 'node'}}
    if layer in below and to not in below[layer]:
        yield f'{layer}/ may not include {to}/'
    source, wanted = room_of(path), room_of(target)
    if source and wanted and wanted not in {source, 'base'} | ROOMS.get(source, set()):
        yield f'cluster/{source} may not include cluster/{wanted}'
    order = FOLDERS.get(layer, []) if to == layer else []
    own, other = path.split('/')[1], (target.split('/') + [''])[1]
    if order and other in order and own in order and order.index(other) > order.index(own):
        yield f'{layer}/{own} is below {layer}/{other} and may not include it'
    yield from subfolder_include(path, target)
    noun, used = CLI_NOUN.match(path), CLI_NOUN.match(target)
    if noun and used and used[1] not in {noun[1]} | CLI_NOUN_USES.get(noun[1], set()):
        yield f'the commands of {noun[1]} may not include those of {used[1]}; move what they share to a lower folder'
    if path.startswith(AWS) and target.startswith(AWS) and aws_rank(target) > aws_rank(path):
        yield f'{AWS}{AWS_PARTS[aws_rank(path)]} is below {target} and may not include it'
    if QUEUE_INTERNALS.match(target) and not path.startswith(('cluster/queue/', 'test/')):
        yield f'{target} is internal to the queue machine; include cluster/queue/machine.hpp or its types'
    if path.startswith('test/cluster/') and to in ('actors', 'node'):
        yield f'this unit test may not include {to}/'


def library_include(path, target):
    """Findings for an include of a library or of the system."""
    text = f'<{target}>'
    if target.startswith('rocksdb/') and not ROCKS.match(path):
        yield f'{text}: RocksDB is known to cluster/storage/rocks/ and the tests of it only'
    if target.startswith('google/protobuf') and not PROTO.match(path):
        yield f'{text}: protobuf is for cluster/codec and actors/ only'
    if target.startswith('caf/') and (not CAF.match(path) or path.startswith('test/cluster/')):
        yield f'{text}: CAF is for actors/ and node/ only'
    is_dialect = DIALECT_CONTRACT.match(path) or (path.startswith('actors/gateway/') and is_plugin(path))
    if is_dialect and target.startswith(('caf/', 'boost/')):
        yield f'{text}: a dialect knows neither actors nor sockets'
    if path.startswith('cluster/'):
        if target.startswith(('boost/', 'prometheus/', 'spdlog/', 'openssl/')):
            yield f'{text}: cluster/ is pure'
        if THREADS.match(text) and not FILES.match(path):  # RocksDB's own threads call these
            yield f'{text}: no threads in cluster/'
        if SYSTEM.match(text) and not FILES.match(path):
            yield f'{text}: no files, sockets, clocks or chance in cluster/'


def include_chain(includes: dict[str, dict[str, int]], path: str, is_forbidden: Callable[[str], object]) -> list[str]:
    """The shortest chain of includes from `path` to a forbidden header; empty if there is none."""
    chains, seen = collections.deque([[path]]), {path}
    while chains:
        chain = chains.popleft()
        for target in includes.get(chain[-1], {}):
            if is_forbidden(target):
                return chain + [target]
            if target not in seen:
                seen.add(target)
                chains.append(chain + [target])
    return []


def indirect_includes(includes: dict[str, dict[str, int]]) -> Iterator[str]:
    """Findings for headers that a file reaches by any path. `includes` is {file: {included file: line}}."""
    for path, lines in includes.items():
        if path.startswith(WITHOUT_COMMANDS) and path not in WITH_COMMANDS:
            if chain := include_chain(includes, path, lambda target: target == COMMANDS):
                yield f"{path}:{lines[chain[1]]}: may not include the machine's commands: {' -> '.join(chain[1:])}"
        if path.startswith(WITHOUT_LAYER_LIMITS):
            if chain := include_chain(includes, path, LAYER_LIMITS.match):
                yield f"{path}:{lines[chain[1]]}: may not include the limits of one layer: {' -> '.join(chain[1:])}"


def main():
    root, found = root_of(sys.argv), []
    paths, includes = files_of(root), collections.defaultdict(dict)
    for name in sorted({p.split('/')[0] for p in paths} - TOP):
        if not name.startswith('.'):
            found.append(f'{name}:1: not one of the agreed entries of the root')
    for room in sorted({room_of(p) for p in paths} - {None} - set(ROOMS)):
        found.append(f'cluster/{room}:1: unknown room; say in test/lint/layers.py what it may include')
    stems = {os.path.splitext(p)[0] for p in paths if p.endswith(('.cpp', '.hpp'))}  # a header and its source are one
    sources = collections.Counter(os.path.dirname(stem) for stem in stems)
    found += [f'{folder}:1: {count} C++ files, at most {SOURCES_MAX}; create subfolders'
              for folder, count in sorted(sources.items()) if count > SOURCES_MAX]
    for path in paths:
        layer, folder = (path.split('/') + [''])[:2]
        if path.endswith(('.cpp', '.hpp')) and layer in FOLDERS and folder not in FOLDERS[layer]:
            found.append(f'{path}:1: unknown folder; say in test/lint/layers.py what is below it')
        if not path.endswith(('.cpp', '.hpp')):
            continue
        parent, _, rank = subfolder_of(path)
        if parent and rank is None:
            found.append(f'{path}:1: not in a subfolder that test/lint/layers.py lists for {parent}')
        with open(os.path.join(root, path), errors='replace') as f:
            for number, line in enumerate(f, 1):
                if VIEWS.match(path) and USES_CAF.search(line):
                    found.append(f'{path}:{number}: a view may not use CAF; use shard_client')
                m = INCLUDE.match(line)
                if not m:
                    continue
                includes[path][m[2]] = number
                findings = own_include(path, m[2], root) if m[1] == '"' else library_include(path, m[2])
                found += [f'{path}:{number}: {what}' for what in findings]
    found += indirect_includes(includes)
    print('\n'.join(found) if found else f'layers: {len(paths)} files in order')
    return 1 if found else 0


if __name__ == '__main__':
    sys.exit(main())
