"""The same as application.mjs, with boto3. usage: application.py QUEUE [PROFILE]"""
import sys

import boto3

session = boto3.Session(profile_name=sys.argv[2] if sys.argv[2:] else None)
sqs = session.client('sqs')
url = sqs.create_queue(QueueName=sys.argv[1])['QueueUrl']
for line in sys.stdin:
    sqs.send_message(QueueUrl=url, MessageBody=line.strip())
    message, = sqs.receive_message(QueueUrl=url, WaitTimeSeconds=20)['Messages']
    sqs.delete_message(QueueUrl=url, ReceiptHandle=message['ReceiptHandle'])
    print(message['Body'], session.get_credentials().access_key, flush=True)
