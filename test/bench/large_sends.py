"""One measurement of user_loads.py. It sends binary bodies of 900 KiB, and prints its CPU seconds.
usage: large_sends.py send|raw QUEUE_URL COUNT"""
import http.client
import os
import sys
import time
import urllib.parse

from burrow import Queue

HOW, URL, COUNT = sys.argv[1:]
ADDRESS = urllib.parse.urlsplit(URL)
connection = http.client.HTTPConnection(ADDRESS.netloc, timeout=60)


def send_raw(body: bytes) -> None:
    connection.request('POST', ADDRESS.path + '/~raw', body, {'Idempotency-Key': os.urandom(16).hex()})
    response = connection.getresponse()
    text = response.read()
    if response.status != 201:
        raise RuntimeError(f'~raw: {response.status} {text!r}')


send = send_raw if HOW == 'raw' else Queue(URL).send
payload, began = os.urandom(900 * 1024), time.process_time()
for _ in range(int(COUNT)):
    send(payload)
print(time.process_time() - began)
