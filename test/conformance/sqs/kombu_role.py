"""Sends or receives one message through kombu, and prints its text.

usage: kombu_role.py BROKER_URL QUEUE put|get
"""
import os
import sys

import kombu


def main(url, name, verb):
    options = {'wait_time_seconds': 1, 'is_secure': 'SQS_IS_SECURE' in os.environ}
    with kombu.Connection(url, transport_options=options) as connection, connection.SimpleQueue(name) as queue:
        if verb == 'put':
            queue.put('hello')
            print('hello')
        else:
            message = queue.get(timeout=20)
            message.ack()
            print(message.payload)


main(*sys.argv[1:])
