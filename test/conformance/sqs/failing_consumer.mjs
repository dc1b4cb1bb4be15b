// Fails the message of a queue four times with sqs-consumer, and prints the time of each attempt in seconds.
// usage: node failing_consumer.mjs FOLDER ENDPOINT QUEUE_URL
import { createRequire } from 'node:module';

const [folder, endpoint, queueUrl] = process.argv.slice(2);
const require = createRequire(folder + '/');
const { SQSClient } = require('@aws-sdk/client-sqs');
const { Consumer } = require('sqs-consumer');

let attempts = 0;
const consumer = Consumer.create({
  queueUrl,
  sqs: new SQSClient({ endpoint, region: 'us-east-1' }),
  terminateVisibilityTimeout: true,
  handleMessage: async () => {
    console.log(Date.now() / 1000);
    if (++attempts === 4) process.exit(0);
    throw new Error('the job failed');
  },
});
consumer.on('processing_error', () => {});
consumer.start();
