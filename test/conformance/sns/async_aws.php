<?php
// Subscribes a queue with a filter and publishes, with AsyncAws.
// usage: php async_aws.php ENDPOINT TOPIC QUEUE_ARN
require 'AsyncAws/Sns/autoload.php';

[, $endpoint, $name, $queue] = $argv;
$sns = new AsyncAws\Sns\SnsClient(['endpoint' => $endpoint, 'region' => 'us-east-1']);
$message = fn ($colour) => [
    'Message' => "é $colour",
    'MessageAttributes' => ['colour' => ['DataType' => 'String', 'StringValue' => $colour]],
];

$topic = ['TopicArn' => $sns->createTopic(['Name' => $name])->getTopicArn()];
$attributes = ['RawMessageDelivery' => 'true', 'FilterPolicy' => '{"colour": ["red"]}'];
$sns->subscribe($topic + ['Protocol' => 'sqs', 'Endpoint' => $queue, 'Attributes' => $attributes])->resolve();
$sns->publish($topic + $message('red'))->resolve();
$entries = array_map(fn ($colour) => ['Id' => $colour] + $message($colour), ['blue', 'red']);
if (count($sns->publishBatch($topic + ['PublishBatchRequestEntries' => $entries])->getSuccessful()) !== 2) {
    throw new RuntimeException('an entry of the batch has failed');
}
$subscriptions = iterator_to_array($sns->listSubscriptionsByTopic($topic));
echo json_encode(array_map(fn ($one) => $one->getEndpoint(), $subscriptions));
