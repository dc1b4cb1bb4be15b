apiVersion: v2
name: burrow
description: A replicated, multi-tenant message queue with an HTTP API and the Amazon SQS API
type: application
version: 0.10.0
appVersion: 0.10.0
# The client service uses trafficDistribution, which is on by default from 1.31.
kubeVersion: ">=1.31.0-0"
