# A topic with a policy, and a queue that subscribes through a filter. The provider validates its credentials with STS.
terraform {
  required_providers {
    aws = { source = "registry.terraform.io/hashicorp/aws" }
  }
}

variable "endpoint" {}
variable "name" {}

provider "aws" {
  region = "us-east-1"
  endpoints {
    sns = var.endpoint
    sqs = var.endpoint
    sts = var.endpoint
  }
}

resource "aws_sns_topic" "events" {
  name = var.name
  tags = { team = "ops" }
}

resource "aws_sns_topic_policy" "events" {
  arn = aws_sns_topic.events.arn
  policy = jsonencode({
    Version   = "2012-10-17"
    Statement = [{ Effect = "Allow", Principal = { AWS = "*" }, Action = "SNS:Publish", Resource = aws_sns_topic.events.arn }]
  })
}

resource "aws_sqs_queue" "red" {
  name = var.name
}

resource "aws_sns_topic_subscription" "red" {
  topic_arn            = aws_sns_topic.events.arn
  protocol             = "sqs"
  endpoint             = aws_sqs_queue.red.arn
  raw_message_delivery = true
  filter_policy_scope  = "MessageBody"
  filter_policy        = jsonencode({ colour = ["red"] })
}
