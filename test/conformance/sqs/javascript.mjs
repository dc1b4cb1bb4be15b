// Sends, receives, deletes, retries, delays and dead-letters with the SDK for JavaScript, version 3, whose package lies
// in a folder of its own.
// usage: node javascript.mjs FOLDER 'new SQSClient({...})'
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';

const [folder, made] = process.argv.slice(2);
const sdk = createRequire(folder + '/')('@aws-sdk/client-sqs');
const client = new Function('SQSClient', 'return ' + made)(sdk.SQSClient);
const call = (action, input) => client.send(new sdk[action + 'Command'](input));
const receive = async (QueueUrl) =>
  (await call('ReceiveMessage', {
    QueueUrl, WaitTimeSeconds: 20, MessageAttributeNames: ['All'], MessageSystemAttributeNames: ['All'],
  })).Messages?.[0];

const name = `javascript-${process.pid}`;
const dead = (await call('CreateQueue', { QueueName: name + '-dead' })).QueueUrl;
const { Attributes } = await call('GetQueueAttributes', { QueueUrl: dead, AttributeNames: ['QueueArn'] });
const RedrivePolicy = JSON.stringify({ deadLetterTargetArn: Attributes.QueueArn, maxReceiveCount: 2 });
const { QueueUrl } = await call('CreateQueue', { QueueName: name, Attributes: { RedrivePolicy } });

// The SDK checks the digests of what it sends and receives.
const MessageAttributes = {
  colour: { DataType: 'String', StringValue: 'rød' },
  raw: { DataType: 'Binary', BinaryValue: new Uint8Array([0, 1, 255]) },
};
const sent = await call('SendMessage', { QueueUrl, MessageBody: 'a\r\n<é>😀', MessageAttributes, DelaySeconds: 1 });
assert.equal((await call('ReceiveMessage', { QueueUrl })).Messages, undefined, 'it is delayed');
for (const count of ['1', '2']) {
  const got = await receive(QueueUrl);
  assert.equal(got.Body, 'a\r\n<é>😀');
  assert.equal(got.Attributes.ApproximateReceiveCount, count);
  assert.deepEqual([...got.MessageAttributes.raw.BinaryValue], [0, 1, 255]);
  await call('ChangeMessageVisibility', { QueueUrl, ReceiptHandle: got.ReceiptHandle, VisibilityTimeout: 0 });
}
await call('ReceiveMessage', { QueueUrl, WaitTimeSeconds: 1 }); // moves it
const lost = await receive(dead);
assert.equal(lost.MessageId, sent.MessageId);
await call('DeleteMessage', { QueueUrl: dead, ReceiptHandle: lost.ReceiptHandle });

const Entries = [...Array(10).keys()].map((n) => ({ Id: `m${n}`, MessageBody: `body ${n}` }));
assert.equal((await call('SendMessageBatch', { QueueUrl, Entries })).Successful.length, 10);
await assert.rejects(call('SendMessage', { QueueUrl: QueueUrl + 'x', MessageBody: 'x' }), sdk.QueueDoesNotExist);
await assert.rejects(call('DeleteMessage', { QueueUrl, ReceiptHandle: 'x' }), sdk.ReceiptHandleIsInvalid);

const ordered = { QueueName: name + '.fifo', Attributes: { FifoQueue: 'true', ContentBasedDeduplication: 'true' } };
const fifo = (await call('CreateQueue', ordered)).QueueUrl;
for (const MessageBody of ['first', 'second', 'first'])
  await call('SendMessage', { QueueUrl: fifo, MessageBody, MessageGroupId: 'g' });
for (const body of ['first', 'second']) {
  const got = await receive(fifo);
  assert.equal(got.Body, body);
  assert.equal((await call('ReceiveMessage', { QueueUrl: fifo })).Messages, undefined, 'the group waits');
  await call('DeleteMessage', { QueueUrl: fifo, ReceiptHandle: got.ReceiptHandle });
}
await call('DeleteQueue', { QueueUrl });
console.log('sent, received, deleted');
