#!/usr/bin/env python3
"""The lints, seen to fail: each case plants one mistake in an otherwise clean tree and looks for its finding."""
import os
import subprocess
import sys
import tempfile

HERE = os.path.dirname(os.path.abspath(__file__))
OK = '#pragma once\n'
IMAGE = 'FROM scratch\nUSER 1\nVOLUME /data\nHEALTHCHECK CMD ["/b"]\nENTRYPOINT ["/b"]\n'
COMPOSE = '---\nservices:\n  n1:\n    image: burrow\n    networks: [a]\nnetworks:\n  a:\n'
UNIT = '[Service]\nExecStart=/usr/local/bin/burrow serve\n'
GATEWAY = [f'actors/gateway/{folder}/y.hpp' for folder in ('api', 'aws/sqs', 'server')]
API, SQS, SERVER = (f'#include "{header}"\n' for header in GATEWAY)
SHARED_TYPE = ('cluster/base/shared.hpp', OK + 'namespace a {\nstruct shared {};\n}\n')
CASES = [  # lint, file, content, what must be printed (None: nothing may be)
    ('layers', 'cluster/queue/a.cpp', '#include "actors/common/x.hpp"\n', 'a.cpp:1: cluster/ may not include actors/'),
    ('layers', 'cluster/queue/a.cpp', '\n#include "cluster/raft/x.hpp"\n', 'a.cpp:2: cluster/queue may not include cluster/raft'),
    ('layers', 'cluster/queue/records/a.cpp', '#include "cluster/queue/indexes/x.hpp"\n', 'records is below cluster/queue/indexes'),
    ('layers', 'cluster/queue/commands/moves/a.cpp', '#include "cluster/queue/x.hpp"\n', 'commands is below cluster/queue/x.hpp'),
    ('layers', 'cluster/queue/commands/moves/a.cpp', '#include "cluster/queue/indexes/x.hpp"\n', None),
    ('layers', 'cluster/queue/a.cpp', '#include "cluster/queue/indexes/x.hpp"\n', None),
    ('layers', 'cluster/queue/other/a.cpp', OK, 'not in a subfolder'),
    ('layers', 'cluster/replica/a.cpp', '#include "cluster/queue/indexes/x.hpp"\n', 'internal to the queue machine'),
    ('layers', 'cluster/base/a.cpp', '#include "cluster/queue/x.hpp"\n', 'cluster/base may not include cluster/queue'),
    ('layers', 'cluster/raft/a.cpp', '#include <caf/all.hpp>\n', 'CAF is for actors/ and node/ only'),
    ('layers', 'cluster/storage/a.cpp', '#include <rocksdb/db.h>\n', 'RocksDB is known to'),
    ('layers', 'cluster/storage/rocks/rocks_store.cpp', '#include <rocksdb/db.h>\n', None),
    ('layers', 'node/a.cpp', '#include "proto/log.pb.h"\n', 'generated protobuf'),
    ('layers', 'actors/gateway/native/dialect_native.cpp', '#include <caf/all.hpp>\n', 'a dialect knows neither'),
    ('layers', 'node/admin/survey/a.cpp', 'caf::actor router;\n', 'a view may not use CAF'),
    ('layers', 'cluster/queue/a.cpp', '#include <thread>\n', 'no threads in cluster/'),
    ('layers', 'actors/common/a.cpp', '#include "gone.hpp"\n', 'is not a file'),
    ('layers', 'actors/replica/a.cpp', '#include "actors/gateway/x.hpp"\n', 'actors/replica is below actors/gateway'),
    ('layers', 'actors/text/a.cpp', API, 'actors/text is below actors/gateway'),
    ('layers', 'actors/gateway/access/a.cpp', SERVER, 'actors/gateway/access is below actors/gateway/server'),
    ('layers', 'actors/dispatch/a.cpp', SERVER, 'actors/dispatch is below actors/gateway'),
    ('layers', 'actors/gateway/new/a.cpp', SERVER, 'actors/gateway/new is below actors/gateway/server'),
    ('layers', 'actors/gateway/new/a.cpp', API, None),
    ('layers', 'actors/gateway/new/a.cpp', '#include <boost/asio.hpp>\n', 'a dialect knows neither'),
    ('layers', 'actors/gateway/server/connection/a.cpp', API + SERVER, None),
    ('layers', 'actors/gateway/native/a.cpp', SQS, 'actors/gateway/aws is a plug-in'),
    ('layers', 'actors/gateway/access/a.cpp', SQS, 'actors/gateway/aws is a plug-in'),
    ('layers', 'actors/gateway/server/a.cpp', SQS, 'actors/gateway/aws is a plug-in'),
    ('layers', 'node/server/a.cpp', SQS, 'only node/server/dialects.cpp may include it'),
    ('layers', 'node/server/dialects.cpp', SQS, None),
    ('layers', 'actors/gateway/aws/sns/a.cpp', SQS, None),
    ('layers', 'actors/gateway/aws/common/a.cpp', SQS, 'actors/gateway/aws/common is below'),
    ('layers', 'test/actors/a.cpp', SQS, None),
    ('layers', 'actors/gateway/a.cpp', '', 'a.cpp:1: not in a subfolder'),
    ('layers', 'node/new/a.cpp', '', 'unknown folder'),
    ('layers', 'docs/a.md', '', 'docs:1: not one of the agreed entries'),
    ('layers', 'cluster/new/a.cpp', '', 'unknown room'),
    ('layers', 'node/cli/client/a.cpp', '#include "node/cli/output/x.hpp"\n', 'node/cli/client is below node/cli/output'),
    ('layers', 'node/cli/commands/key/a.cpp', '#include "node/cli/table.hpp"\n', 'node/cli/commands is below'),
    ('layers', 'node/cli/commands/key/a.cpp', '#include "node/cli/commands/queue/x.hpp"\n', 'may not include those of queue'),
    ('layers', 'node/cli/a.cpp', '#include "cluster/queue/types/command.hpp"\n', "may not include the machine's commands"),
    ('layers', 'cluster/base/a.hpp', '#include "cluster/raft/a_limits.hpp"\n', 'the limits of one layer'),
    ('tidy', 'node/a.cpp', 'int x;\n' * 601, 'a.cpp:600: 601 lines'),
    ('tidy', 'node/a.cpp', 'class a {\n  int f() {\n' + '    g();\n' * 60 + '  }\n};\n', 'a.cpp:2: function f has 62 lines'),
    ('tidy', 'node/a.cpp', 'a::a(int b)\n  : b_{b}\n  , c_(b) {\n' + '  g();\n' * 60 + '}\n', 'function a::a has 64 lines'),
    ('tidy', 'node/a.cpp', 'namespace a {\n' + 'void f() { g([] { return 1; }); }\n' * 70 + '}\n', None),
    ('tidy', 'node/a.cpp', 'struct a {\n' + '  int b\n\n  {1};\n' * 30 + '};\nconst int t[] = {\n' + '1,\n' * 70 + '};\n', None),
    ('tidy', 'node/a.cpp', 'class a {\n' + '  int f(int b = 0) const;\n' * 41 + '};\n',
     'a.cpp:1: class a has 41 functions and 0 members'),
    ('tidy', 'node/a.cpp', 'class a {\n' + '  void f() { g(); }\n' * 41 + '};\n', 'class a has 41 functions'),
    ('tidy', 'node/a.cpp', 'struct a::b : c {\n  void f();\n' + '  std::map<int, int> d{{1, 2}}, e = f(1, 2);\n' * 16 + '};\n',
     'class a::b has 1 functions and 32'),
    ('tidy', 'node/a.cpp', 'struct a {\n' + '  int b{1}, c;\n' * 16 + '};\n', None),
    ('tidy', 'node/a.cpp', 'class a {\n' + '  struct b { int c, d; void e(); };\n  static constexpr int f = 1;\n' * 40 + '};\n',
     None),
    ('tidy', 'node/a.cpp', 'class a {\n' + '  int f();\n' * 40 + '  a(const a&) = delete;\n' +
     '  std::function<int(int)> g;\n' * 30 + '};\n', None),
    ('tidy', 'test/a.py', 'def f():\n' + '    g()\n' * 61 + 'h()\n', 'a.py:1: function f has 62 lines'),
    ('tidy', 'test/bench/a.py', 'import sys\nsys.path += ["."]\n', 'a.py:2: do not edit sys.path'),
    ('tidy', 'test/node/a.py', '#!/usr/bin/env python3\nfrom support import ports\n', 'a.py:1: a script that imports'),
    ('tidy', 'test/node/a.py', '#!/usr/bin/env test/python\nfrom support import ports\n', None),
    ('tidy', 'test/node/a.py', 'def burrow():\n    pass\n', 'another burrow: use support/cli_run.py'),
    ('tidy', 'test/node/a.py', 'subprocess.run([BINARY, "status"], capture_output=True)\n', 'another CLI runner'),
    ('tidy', 'test/node/a.py', 'def f(g):\n    while not g():\n        time.sleep(1)\n', 'another polling function'),
    ('tidy', 'test/support/a.py', 'def f(g):\n    while not g():\n        time.sleep(1)\n', None),
    ('tidy', 'test/node/a.py', 'http.client.HTTPConnection("localhost")\n', 'another HTTP client'),
    ('tidy', 'cluster/queue/a.cpp', 'auto t = std::chrono::steady_clock::now();\n', 'time is an argument'),
    ('tidy', 'cluster/queue/a.cpp', '// steady_clock is what this may not use\n', None),
    ('tidy', 'cluster/queue/a.cpp', 'std::random_device d;\n', 'chance comes from'),
    ('tidy', 'cluster/queue/a.cpp', 'double d;\n', 'no floating point'),
    ('tidy', 'cluster/queue/a.cpp', 'std::mutex m;\n', 'no threads'),
    ('tidy', 'cluster/queue/a.cpp', 'void f() { throw 1; }\n', 'nothing throws'),
    ('tidy', 'cluster/queue/a.cpp', 'std::unordered_map<int, int> m_;\nvoid f() {\n  for (auto& x : m_) g(x);\n}\n', 'a.cpp:3: iterates'),
    ('tidy', 'node/a.cpp', 'namespace a {\nclass shared final : b {};\n}\n', 'a.cpp:2: a::shared is also defined in'),
    ('tidy', 'node/a.cpp', 'namespace a {\nstruct shared;\nstruct b { struct shared {}; };\nnamespace { struct shared {}; }\n}\n', None),
    ('tidy', 'actors/a.cpp', 'void f() { assert(1); }\n', 'use BURROW_ASSERT'),
    ('tidy', 'actors/a.cpp', '// TO' 'DO later\n', 'needs its issue'),
    ('tidy', 'actors/a.cpp', '// TO' 'DO(#12): later\n', None),
    ('tidy', 'actors/a.cpp', 'int a; \n', 'trailing space'),
    ('tidy', 'actors/a.cpp', '// ' + 'x' * 120 + '\n', '123 columns'),
    ('tidy', 'actors/a.hpp', 'int a;\n', 'no #pragma once'),
    ('tidy', 'test/lint/size_allow.txt', 'node/gone.cpp it was long\n', 'no longer needs'),
    ('tidy', 'test/lint/size_allow.txt', 'node/gone.cpp\n', 'has no reason'),
    ('references', 'cluster/a.cpp', '// As gone.md section 2\n// has it.\n', 'a.cpp:1: gone.md is no page'),
    ('references', 'README.md', '## 1. A\n\nREADME.md section 1, README.md\nsection 2\n', 'README.md:3: README.md has no section 2'),
    ('references', 'README.md', '## Rules\n\n1. A\n\nREADME.md rules 1 and 2\n', 'README.md has no rule 2'),
    ('references', 'README.md', '**A thing.** README.md, "A thing" and README.md, "Another"\n', 'README.md has no "Another"'),
    ('references', 'cluster/a.cpp', '\nint a; ///< why: section 7\n', 'a.cpp:2: section 7 of what?'),
    ('references', 'cluster/a.cpp', '// RFC 9110 section 13, x.hpp and raft/*.hpp; "gone.md"\n', 'gone.md is no page'),
    ('references', 'cluster/a.cpp', '// RFC 9110 section 13, x.hpp and raft/*.hpp\nauto a = "gone.md";\n', None),
    ('references', 'test/a.py', 'x = 1\n# see gone.hpp\n', 'a.py:2: gone.hpp is no file'),
    ('references', 'README.md', '[a](cluster/raft) [b](cluster/gone.hpp)\n', 'the link to cluster/gone.hpp leads nowhere'),
    ('references', 'README.md', '# A b\n[a](#a-b) [b](#gone)\n', 'README.md has no heading #gone'),
    ('references', 'README.md', '<a id="moved"></a> [a](#moved)\n', None),
    ('references', 'README.md', 'Call `gone_away()`.\n', '`gone_away()` is not in the code'),
    ('references', 'README.md', 'In `cluster/raft` and `cluster/gone`.\n', 'cluster/gone is not there'),
    ('manual', 'deploy/manual/a.md', '## Kept\n', None),
    ('manual', 'deploy/manual/a.md', '## Kept\n' + 'word ' * 88_499, '88501 words'),
    ('deploy', 'deploy/container/Dockerfile', 'FROM debian:12 AS build\n' + IMAGE, None),
    ('deploy', 'deploy/container/Dockerfile', 'FROM debian:latest\n' + IMAGE, 'Dockerfile:1: debian:latest names no version'),
    ('deploy', 'deploy/container/Dockerfile', IMAGE + 'USER root\n', 'runs as root'),
    ('deploy', 'deploy/container/Dockerfile', IMAGE + 'FROM debian:12\n', 'the last stage has no VOLUME'),
    ('deploy', 'deploy/container/Dockerfile', IMAGE + 'CMD serve\n', 'CMD is no list'),
    ('deploy', 'deploy/container/Dockerfile', IMAGE + 'COPY --from=gone \\\n  / /\n', 'no stage is called gone'),
    ('deploy', 'deploy/container/Dockerfile', IMAGE + 'COPY gone /\n', 'gone is not there'),
    ('deploy', 'deploy/container/Dockerfile', IMAGE + 'RUN apt-get install -y curl\n', 'installs what is recommended'),
    ('deploy', 'deploy/container/compose.yaml', COMPOSE, None),
    ('deploy', 'deploy/container/compose.yaml', COMPOSE.replace('networks: [a]', 'networks: [c]'), 'network'),
    ('deploy', 'deploy/container/compose.yaml', COMPOSE.replace('  n1:', '   n1:'), 'wrong indentation'),
    ('deploy', 'deploy/systemd/burrow.service', UNIT + 'NoNewPriviliges=yes\n', 'NoNewPriviliges'),
    ('deploy', 'deploy/systemd/burrow.service', UNIT.replace('/usr/local/bin/burrow', '/usr/bin/gone'), 'gone is not executable'),
    ('deploy', 'deploy/systemd/burrow.service', UNIT, 'burrow.service:1: exposure 9'),
    ('deploy', 'deploy/systemd/install', '#!/usr/bin/env bash\necho $1\n', 'deploy/systemd/install:2:'),
]


def run(lint, path, content):
    with tempfile.TemporaryDirectory() as root:
        headers = ['actors/common/x.hpp', 'cluster/raft/x.hpp', 'cluster/queue/x.hpp', 'cluster/queue/indexes/x.hpp'] + GATEWAY
        for p, text in [(header, OK) for header in headers] + [SHARED_TYPE, (path, content)]:
            os.makedirs(os.path.dirname(os.path.join(root, p)), exist_ok=True)
            with open(os.path.join(root, p), 'w') as f:
                f.write(text)
        return subprocess.run([sys.executable, os.path.join(HERE, lint + '.py'), '--root', root], capture_output=True, text=True)


def main():
    failed = 0
    for lint, path, content, expected in CASES:
        r = run(lint, path, content)
        ok = r.returncode == 0 if expected is None else r.returncode == 1 and expected in r.stdout
        if not ok:
            failed += 1
            print(f'FAIL {lint}: {path} {content[:60]!r}: expected {expected!r}, got {r.returncode} {r.stdout[:300]}{r.stderr[-300:]}')
    print(f'{len(CASES) - failed} passed, {failed} failed')
    return 1 if failed else 0


if __name__ == '__main__':
    sys.exit(main())
