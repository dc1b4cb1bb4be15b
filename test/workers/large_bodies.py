"""Sends the messages of large_cases.py, and prints the id or the error of each. usage: large_bodies.py URL MESSAGES"""
import json
import os
import sys

from burrow import BurrowError, Queue

queue = Queue(sys.argv[1], key_file=os.environ['BURROW_KEY_FILE'], deadline=20)
for kind, length, options in json.loads(sys.argv[2]):
    body = {'bytes': b'\xff' * length, 'text': 'ü' * length, 'json': ['x' * length]}[kind]
    try:
        print(queue.send(body, **options))
    except BurrowError as error:
        print(error.type, json.dumps(error.sent))
