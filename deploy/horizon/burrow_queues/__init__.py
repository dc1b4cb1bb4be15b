"""A Horizon plug-in that repairs the Queues panel of zaqar-ui 13, which does not work with any server as packaged."""
