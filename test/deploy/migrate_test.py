#!/usr/bin/env -S test/python --debian
"""The commands of migrate.md, as printed, with a real RabbitMQ. A second node stands for the old SQS service."""
import os
import subprocess
import sys
import tempfile
from pathlib import Path

from bench.rivals import Rabbit
from conformance.sqs.sqs_client import Sqs
from support.burrow_node import BINARY, ROOT, Checks, Node
from support.manual_pages import block_with, blocks, pasted, replaced, run
from support.ports import free_ports
from support.waiting import eventually

PAGE = 'deploy/manual/migrate.md'
HANDLER = """
def handler(event, context):
    bodies = {record['body']: record for record in event['Records']}
    print(*bodies, flush=True)
    assert all(record['messageAttributes']['kind']['stringValue'] == 'test' for record in event['Records'])
    assert context.invoked_function_arn.endswith(':function:' + context.function_name)
    assert int(context.memory_limit_in_mb) and context.aws_request_id and 0 < context.get_remaining_time_in_millis() <= 600_000
    if 'binary' in bodies:
        print('Base64 ' + bodies['binary']['messageAttributes']['data']['binaryValue'], flush=True)
    if 'traced' in bodies:
        print(bodies['traced']['messageAttributes']['traceparent']['stringValue'], flush=True)
    if 'raises' in bodies:
        raise RuntimeError
    if 'unknown' in bodies:
        return {'batchItemFailures': [{'itemIdentifier': 'other'}]}
    if 'fails' in bodies:
        return {'batchItemFailures': [{'itemIdentifier': bodies['fails']['messageId']}] * 2}
    return 'ok'
"""
checks = Checks()


def sqs_node() -> Node:
    return Node(arguments=['--sqs', f'127.0.0.1:{free_ports(1)[0]}'])


def bodies(node: Node, queue: str) -> object:
    return node.client().call('GET', f'/v1.0/{queue}?detail=body&match_hidden=true&on_empty=200').json()


def from_sqs(node: Node, scratch: str) -> None:
    with sqs_node() as old:
        old.start()
        Sqs(old.http).json('CreateQueue', QueueName='jobs')
        Sqs(old.http).json('SendMessage', QueueUrl='jobs', MessageBody='waiting')
        script = replaced(block_with(PAGE, 'sqs-import'), {
            'deploy/': f'python3 -B {ROOT}/deploy/', 'old.example.com:9324': f'127.0.0.1:{old.http}', ':9324': f':{node.http}'})
        pasted(checks, script, scratch, 'the SQS command runs', AWS_ACCESS_KEY_ID='any', AWS_SECRET_ACCESS_KEY='thing',
               AWS_DEFAULT_REGION='us-east-1')
        checks.equal('it moves the backlog', [bodies(old, 'default/jobs'), bodies(node, 'default/jobs')], [[], ['waiting']])


def from_lambda(node: Node, scratch: str) -> None:
    sqs, log = Sqs(node.http), Path(scratch, 'lambda.log')
    sqs.json('CreateQueue', QueueName='events', Attributes={'VisibilityTimeout': '600'})
    Path(scratch, 'app.py').write_text(HANDLER)
    address = node.arguments[-1]  # only the SQS listener keeps its port after a restart
    command = [sys.executable, '-c', blocks(PAGE, 'python')[0].replace('127.0.0.1:9324', address), 'events']
    variables = {'AWS_ACCESS_KEY_ID': 'any', 'AWS_SECRET_ACCESS_KEY': 'thing', 'AWS_DEFAULT_REGION': 'us-east-1',
                 'AWS_MAX_ATTEMPTS': '1'}
    with log.open('w') as output, subprocess.Popen(command, cwd=scratch, env=variables, stdout=output, stderr=output) as worker:
        try:
            for batch in ['works', 'fails'], ['raises'], ['unknown'], ['plain']:
                sqs.json('SendMessageBatch', QueueUrl='events', Entries=[
                    {'Id': body, 'MessageBody': body, 'MessageAttributes': {'kind': {'DataType': 'String', 'StringValue': 'test'}}} for body in batch])
                checks.check(f'a Lambda handler gets {batch}', eventually(lambda: batch[-1] + '\n' in log.read_text(), 60), log.read_text())
            trace = '00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01'
            node.client().call('PUT', '/v1.0/default/events/a', b'traced', {'traceparent': trace, 'Burrow-Meta-kind': 'test'})
            checks.check('it gets a native trace', eventually(lambda: trace in log.read_text(), 60), log.read_text())
            checks.check('only its failures stay', eventually(lambda: bodies(node, 'default/events') == ['fails', 'raises', 'unknown']))
            node.kill()
            checks.check('it reports an outage', eventually(lambda: 'EndpointConnectionError' in log.read_text(), 60), log.read_text())
            node.start()
            Sqs(node.http).json('SendMessage', QueueUrl='events', MessageBody='binary', MessageAttributes={
                'kind': {'DataType': 'String', 'StringValue': 'test'}, 'data': {'DataType': 'Binary', 'BinaryValue': '/wA='}})
            checks.check('it continues, and gets Base64', eventually(lambda: 'Base64 /wA=' in log.read_text(), 60), log.read_text())
        finally:
            worker.kill()


def from_rabbitmq(node: Node, scratch: str) -> None:
    os.symlink(os.path.abspath(BINARY), scratch + '/burrow')
    with Rabbit(size=1) as rabbit:
        url = f'amqp://127.0.0.1:{rabbit.ports[0]}'

        def shell(script: str, purpose: str) -> None:
            pasted(checks, script, scratch, purpose, PATH=f'{scratch}:{os.environ["PATH"]}',
                   BURROW_ENDPOINT=f'http://127.0.0.1:{node.admin}', BURROW_DATA=node.data)

        shell(f'amqp-declare-queue --url {url} --durable --queue orders\n'
              f'seq 100 | amqp-publish --url {url} --routing-key orders --line-buffered', 'RabbitMQ gets a backlog')
        node.client().call('PATCH', '/v1.0/shop/orders/~settings', {'max_messages': 99})
        shell(block_with(PAGE, 'amqp-consume').replace('amqp://127.0.0.1:5672', url), 'the RabbitMQ commands run')
        checks.equal('they move the backlog in order', bodies(node, 'shop/orders'), [f'{n}\n' for n in range(1, 100)])
        checks.equal('RabbitMQ keeps the message that Burrow refused',
                     eventually(lambda: run('amqp-get', '--url', url, '--queue', 'orders').stdout, 20), '100\n')


def main() -> int:
    with tempfile.TemporaryDirectory(prefix='burrow-migrate-') as scratch, sqs_node() as node:
        node.start()
        for case in (from_sqs, from_lambda, from_rabbitmq):
            case(node, scratch)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
