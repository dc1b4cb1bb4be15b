"""The soak test's jobs with parts, which the Python client sends and runs."""
import logging
import threading

import burrow

PARTS = (0, 1, 7, 130)  # of successive parents. The last of several parts has two of its own
HIDE = 6


def expected_result(name, count):
    return [expected_result(f'{name}.{number}', 2) if number == count - 1 > 0 and '.' not in name else f'{name}.{number}'
            for number in range(count)]


class Parents:
    """Sends one parent after the other, and serves the queues of all three levels until `stop`."""

    def __init__(self, urls, token, context, prefix):
        logging.getLogger('burrow').setLevel(logging.ERROR)  # every fault causes warnings
        self.queues = [burrow.Queue([f'{url}/{name}' for url in urls], token, context=context, deadline=120)
                       for name in ('uploads', 'pages', 'lines')]
        self.prefix, self.sent, self.odd = prefix, {}, []
        self.stopping, self.drained = threading.Event(), threading.Event()
        self.sender = threading.Thread(target=self.recording_errors, args=(self.send,), daemon=True)
        self.worker = threading.Thread(target=self.recording_errors, args=(self.work,), daemon=True)
        self.sender.start()
        self.worker.start()

    def recording_errors(self, function):
        try:
            function()
        except Exception as error:
            self.odd.append(repr(error))

    def send(self):
        while not self.stopping.wait(0.5):
            name, count = f'{self.prefix}{len(self.sent)}', PARTS[len(self.sent) % len(PARTS)]
            self.queues[0].send({'name': name, 'count': count}, id=name)
            self.sent[name] = count

    def work(self):
        burrow.work(dict.fromkeys(self.queues, self.handle), concurrency=8, hide=HIDE, stop=self.drained, signals=False)

    def handle(self, job):
        name, count = job.json['name'], job.json['count']
        if count is None:
            return name
        parts = self.queues[name.count('.') + 1]
        if job.parts is None:
            return parts.send_parts(job, ({'name': f'{name}.{number}', 'count': len(result) if isinstance(result, list) else None}
                                          for number, result in enumerate(expected_result(name, count))))
        if (job.parts.total, job.parts.done) != (count, count):
            self.odd.append(f'{name} has resumed with {job.parts}')
        return list(parts.part_results(job))

    def unfinished(self):
        return [name for name, status in zip(self.sent, self.queues[0].statuses(self.sent)) if not (status and status.ended)]

    def wrong_results(self):
        statuses = {name: self.queues[0].status(name) for name in self.sent}
        return [(name, status and vars(status)) for name, status in statuses.items()
                if not status or status.result != expected_result(name, self.sent[name])]

    def stop(self):
        self.drained.set()
        self.worker.join()
        for queue in self.queues:
            queue.close()
