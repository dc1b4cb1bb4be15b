"""The tenants of the soak test. Each round has its own history, and ends with empty queues, so nothing grows in the test."""
import http.client
import json
import threading
import time

from support.cluster_load import AnyNode, stored
from support.partitioned import call_when_led, configure, stats_of
from support.waiting import eventually
from chaos import clients, history
from chaos.soak_parents import Parents
from chaos.sqs_clients import SqsQueue, SqsWorkers, SqsWriters

PAUSE = 0.05  # between the inserts of a writer
DRAIN_SECONDS = 120


class Tenant:
    """A round is begin(), stop_sending(), and finish(), which yields (rule, violations)."""
    account = ''

    def __init__(self, world, seed):
        self.world, self.seed, self.history, self.senders, self.round = world, seed, history.History(), [], 0
        world.run_command(world.members[0], 'tenant', 'create', self.account).check_returncode()
        created = world.run_command(world.members[0], 'key', 'create', self.account, '--output', 'json')
        created.check_returncode()
        self.key = json.loads(created.stdout)
        self.endpoints = [(member.host, member.http, member.context, self.key['token']) for member in world.members]

    def begin(self, number):
        self.round, self.history = number, history.History()

    def stop_sending(self):
        for senders in self.senders:
            senders.stopping.set()

    def sent(self):
        return len(history.acknowledged(self.history))

    def call(self, method, path, body=None):
        response = call_when_led(self.endpoints, method, f'{self.account}/{path}', body)
        if response.status >= 300 and (method, response.status) != ('DELETE', 404):
            raise RuntimeError(f'{method} {self.account}/{path}: {response.status} {response.body[:300]!r}')
        return response

    def count(self, queue, *states):
        stats = stats_of(self.endpoints, f'{self.account}/{queue}')
        return sum(stats[state] for state in states)

    def drain(self, queue, workers):
        """Every message must reach a worker."""
        for senders in self.senders:
            senders.stop()
        is_empty = eventually(lambda: self.count(queue, 'visible', 'claimed', 'delayed', 'moving') == 0, DRAIN_SECONDS, interval=0.2)
        workers.stop()
        yield f'{queue} is drained', [] if is_empty else [stats_of(self.endpoints, f'{self.account}/{queue}')]
        yield 'only responses of the contract', [odd for part in (*self.senders, workers) for odd in part.odd]


class Shop(Tenant):
    """Partitions and ordered groups, in queues that live as long as the cluster."""
    account = 'shop'

    def begin(self, number):
        super().begin(number)
        self.load = clients.Load(self.history, self.endpoints, self.account, f'{self.seed} {number}', groups=True, threads=2,
                                 pause=4 * PAUSE, partitions=3, forget=0.002, epoch=f'{number}.')
        self.senders = [part for part in self.load.all if part is not self.load.workers]

    def finish(self):
        yield from self.drain('work', self.load.workers)
        for queue in self.load.queues:
            clients.note_stored(self.history, self.endpoints[self.round % 3], self.account, queue)
        yield from history.check(self.history, unordered=self.load.unordered)
        self.call('DELETE', 'keep')


class Mail(Tenant):
    """Dead letters, in queues that are deleted after each round."""
    account = 'mail'

    def begin(self, number):
        super().begin(number)
        self.load = clients.Load(self.history, self.endpoints, self.account, f'{self.seed} {number}', dead=True, pause=2 * PAUSE,
                                 epoch=f'{number}.')
        self.senders = [self.load.keepers, self.load.writers]

    def finish(self):
        yield from self.drain('work', self.load.workers)
        counts = {queue: clients.note_stored(self.history, self.endpoints[self.round % 3], self.account, queue)
                  for queue in self.load.queues}
        yield 'there are dead letters', [] if counts['dead'] else [counts]
        yield from history.check(self.history, moved=('work', 'dead'), groups=False)
        for queue in self.load.queues:
            self.call('DELETE', f'{queue}/~settings?purge=true')


class Amazon(Tenant):
    """A FIFO queue through SQS."""
    account = 'amazon'

    def __init__(self, world, seed):
        super().__init__(world, seed)
        self.sqs = SqsQueue(self.account, 'jobs.fifo', self.key['id'], self.key['secret'])
        self.unsigned = [(member.host, member.http, member.context) for member in world.members]
        creation = self.sqs.request('CreateQueue', Attributes={'FifoQueue': 'true'})
        world.wait(lambda: AnyNode(self.unsigned).call(*creation).status == 200, 30, 'the SQS queue')

    def begin(self, number):
        super().begin(number)
        self.senders = [SqsWriters(self.history, self.unsigned, self.sqs, f's{number}.', threads=2, pause=2 * PAUSE, timeout=4)]
        self.workers = SqsWorkers(self.history, self.unsigned, self.sqs, 'r', hide=4)

    def finish(self):
        yield from self.drain(self.sqs.name, self.workers)
        yield from history.check(self.history)


class Publishers(clients.Numbered):
    def request(self, name):
        return 'POST', f'{self.path}/~raw', self.body(name) + clients.PADDING, {
            'Idempotency-Key': self.body(name), 'Content-Type': 'text/plain'}


class Events(Tenant):
    """A topic with a queue and a webhook as subscribers, and a schedule."""
    account = 'events'

    def __init__(self, world, seed, receiver):
        super().__init__(world, seed)
        self.receiver = receiver
        configure(self.endpoints, f'{self.account}/news', topic=True)
        configure(self.endpoints, f'{self.account}/copies', default_ttl=3600)
        self.call('POST', 'news/~subscriptions', {'queue': 'copies'})
        self.call('POST', 'news/~subscriptions', {'url': receiver.url('/news', receiver.host)})
        self.call('PUT', 'ticks/~schedules/often', {'every': 10, 'message': {'body': 'tick'}})
        self.ticks = set()

    def begin(self, number):
        super().begin(number)
        self.senders = [Publishers(self.history, self.endpoints, self.account, 'news', f'p{number}.', threads=1, pause=2 * PAUSE,
                                   timeout=4)]
        self.workers = clients.Workers(self.history, self.endpoints, self.account, 'copies', f't{number}.', threads=1, hide=4,
                                       seed=self.seed, forget=0.01)

    def undelivered(self):
        return history.acknowledged(self.history) - {request.body.split()[0].decode() for request in self.receiver.requests('/news')}

    def finish(self):
        self.senders[0].stop()
        eventually(lambda: not self.undelivered(), DRAIN_SECONDS, interval=0.2)
        yield 'the webhook gets every message', sorted(self.undelivered())
        self.receiver.forget('/news')
        eventually(lambda: not history.nothing_lost(self.history), DRAIN_SECONDS, interval=0.2)  # copies may be under way
        yield from self.drain('copies', self.workers)
        yield from history.check(self.history, moved=('copies',), groups=False)
        ticks = eventually(lambda: stored(self.endpoints[0], self.account, 'ticks', 'id'), 30) or []
        yield 'the schedule runs', [] if ticks else ['no run']
        yield 'each run is stored once', sorted(self.ticks.intersection(ticks))
        self.ticks = set(ticks)
        for tick in ticks:
            self.call('DELETE', f'ticks/{tick}')


class Churn(Tenant):
    """Creates a queue, runs one job in it, reads its result, and deletes the queue, again and again."""
    account = 'churn'

    def begin(self, number):
        super().begin(number)
        self.stopping, self.done, self.wrong, self.kept = threading.Event(), 0, [], []
        self.node, self.may_arrive_late = AnyNode(self.endpoints, number, 4), False
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def stop_sending(self):
        self.stopping.set()

    def sent(self):
        return self.done

    def run(self):
        try:
            while not self.stopping.wait(PAUSE / 2):
                self.use_queue(f'/v1.0/{self.account}/q{self.round}.{self.done}')
                self.done += 1
        except Exception as error:
            self.wrong.append(repr(error))

    def insist(self, *request):
        """Each of these requests is safe to retry."""
        deadline = time.monotonic() + DRAIN_SECONDS
        while time.monotonic() < deadline:
            try:
                response = self.node.call(*request)
                if clients.outcome_of(response.status, done=range(200, 300)) in ('done', 'gone', 'stale'):
                    return response
                problem = response.status, response.body[:300]
                if response.status not in (409, 429, 503, 504):
                    break
                self.may_arrive_late |= response.status == 504
            except (OSError, http.client.HTTPException) as error:
                problem, self.may_arrive_late = error, True
            time.sleep(0.05)
        raise RuntimeError(f'{request[0]} {request[1]}: {problem!r}')

    def use_queue(self, queue):
        self.may_arrive_late = False
        self.insist('PATCH', f'{queue}/~settings', {'keep_finished': 600, 'dedupe_window': 60})
        self.insist('PUT', f'{queue}/job', 'x', {'Idempotency-Key': 'job'})
        for _ in range(DRAIN_SECONDS):  # a claim whose response is lost has to expire
            jobs = self.insist('POST', f'{queue}?hide=4&detail=full&on_empty=200&wait=1').json()
            outcomes = [{'id': job['id'], 'receipt': job['receipt'], 'outcome': 'done', 'result': queue} for job in jobs]
            if outcomes:
                self.insist('POST', f'{queue}/~settle', {'messages': outcomes})
            found = self.insist('GET', f'{queue}/~jobs/job')
            if found.status != 200 or found.json()['state'] == 'done':
                break
        if found.json().get('result') != queue:
            self.wrong.append(f'{queue}: {found.body[:300]!r}')
        if self.may_arrive_late:  # and create the queue again, so it is deleted when the fault is over
            self.kept.append(queue)
        else:
            self.insist('DELETE', f'{queue}/~settings?purge=true')

    def finish(self):
        self.thread.join()
        yield 'a late insert is a duplicate', [queue for queue in self.kept if self.insist('GET', f'{queue}?on_empty=200').json()]
        for queue in self.kept:
            self.insist('DELETE', f'{queue}/~settings?purge=true')
        self.node.close()
        yield 'each job has its result', self.wrong
        yield 'no queue is left', call_when_led(self.endpoints, 'GET', f'{self.account}?on_empty=200').json()


class Scans(Tenant):
    """Jobs with nested parts, in a partitioned queue."""
    account = 'scans'

    def __init__(self, world, seed):
        super().__init__(world, seed)
        configure(self.endpoints, f'{self.account}/uploads', keep_finished=600)
        configure(self.endpoints, f'{self.account}/pages', partitions=3)

    def begin(self, number):
        super().begin(number)
        urls = [f'https://{member.host}:{member.http}/v1.0/{self.account}' for member in self.world.members]
        self.parents = Parents(urls, self.key['token'], self.world.members[0].context, f'u{number}-')
        self.senders = [self.parents]

    def sent(self):
        return len(self.parents.sent)

    def live_parts(self):
        return [queue for queue in ('pages', 'lines') if self.count(queue, 'visible', 'claimed', 'delayed')]

    def finish(self):
        self.parents.sender.join()
        eventually(lambda: not self.parents.unfinished(), DRAIN_SECONDS, interval=0.2)
        yield 'there are parents', [] if self.parents.sent else ['none']
        yield 'every parent resumes with the results of its parts', self.parents.wrong_results()
        eventually(lambda: not self.live_parts(), DRAIN_SECONDS, interval=0.2)
        yield 'no part is left', self.live_parts()
        self.parents.stop()
        yield 'no parent resumes early, and no client fails', self.parents.odd


def tenants_of(world, receiver, seed):
    return [Shop(world, seed), Mail(world, seed), Amazon(world, seed), Events(world, seed, receiver), Churn(world, seed),
            Scans(world, seed)]
