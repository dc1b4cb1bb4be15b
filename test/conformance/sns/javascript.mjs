// Subscribes a queue with a filter and publishes, with the SDK for JavaScript that is installed in FOLDER.
// usage: node javascript.mjs FOLDER ENDPOINT TOPIC QUEUE_ARN
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';

const [folder, endpoint, Name, Endpoint] = process.argv.slice(2);
const { SNS, NotFoundException } = createRequire(folder + '/')('@aws-sdk/client-sns');
const sns = new SNS({ endpoint, region: 'us-east-1' });
const message = (colour) => ({
  Message: `é ${colour}`, MessageAttributes: { colour: { DataType: 'String', StringValue: colour } },
});

const { TopicArn } = await sns.createTopic({ Name });
const Attributes = { RawMessageDelivery: 'true', FilterPolicy: '{"colour": ["red"]}' };
await sns.subscribe({ TopicArn, Protocol: 'sqs', Endpoint, Attributes });
await sns.publish({ TopicArn, ...message('red') });
const PublishBatchRequestEntries = ['blue', 'red'].map((Id) => ({ Id, ...message(Id) }));
const { Successful, Failed } = await sns.publishBatch({ TopicArn, PublishBatchRequestEntries });
assert.deepEqual([Successful.length, Failed], [2, []]);
await assert.rejects(sns.publish({ TopicArn: TopicArn + '-none', Message: 'x' }), NotFoundException);
const { Subscriptions } = await sns.listSubscriptionsByTopic({ TopicArn });
console.log(JSON.stringify(Subscriptions.map((one) => one.Endpoint)));
