// An SQS application without any code for Burrow. For each line of input it sends and receives that line, and prints it
// with the access id in use.
// usage: node application.mjs PACKAGES
import { createRequire } from 'node:module';
import { createInterface } from 'node:readline';

const sqs = new (createRequire(process.argv[2] + '/')('@aws-sdk/client-sqs').SQS)();
const { QueueUrl } = await sqs.createQueue({ QueueName: 'javascript' });
for await (const MessageBody of createInterface({ input: process.stdin })) {
  await sqs.sendMessage({ QueueUrl, MessageBody });
  const [{ Body, ReceiptHandle }] = (await sqs.receiveMessage({ QueueUrl, WaitTimeSeconds: 20 })).Messages;
  await sqs.deleteMessage({ QueueUrl, ReceiptHandle });
  console.log(Body, (await sqs.config.credentials()).accessKeyId);
}
