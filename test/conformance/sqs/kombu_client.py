"""Receives two messages through kombu: acknowledges `good`, puts `bad` back once and then lets it be.

usage: kombu_client.py BROKER_URL QUEUE
"""
import os
import sys

import kombu


def main(url, name):
    options = {'wait_time_seconds': 1, 'is_secure': 'SQS_IS_SECURE' in os.environ}
    with kombu.Connection(url, transport_options=options) as connection:
        queue = connection.SimpleQueue(name)
        for text in 'good', 'bad':
            queue.put({'text': text})
        again = True
        while again is not None:
            message = queue.get(timeout=20)
            text = message.payload['text']
            print(text)
            if text == 'good':
                message.ack()
            else:
                message.reject(requeue=again)
                again = False if again else None
        queue.close()


main(*sys.argv[1:])
