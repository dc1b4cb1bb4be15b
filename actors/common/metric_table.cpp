#include "actors/common/metric_table.hpp"

#include <array>

namespace burrow {
namespace {

using enum metric_kind;

constexpr std::array rows{
    metric_row{"burrow_log_writes_total", counter, "", "", "Batches written by the log writer."},
    metric_row{"burrow_log_persists_total", counter, "", "",
               "Replica persist requests in the batches written by the log writer."},
    metric_row{"burrow_log_written_bytes_total", counter, "bytes", "",
               "Bytes of keys and values written by the log writer."},
    metric_row{"burrow_log_sync_seconds", histogram, "seconds", "", "Duration of log syncs."},
    metric_row{"burrow_log_batch_persists", histogram, "", "", "Replica persist requests per log writer batch."},
    metric_row{"burrow_disk_free_bytes", gauge, "bytes", "", "Free space on the file system of the data directory."},
    metric_row{"burrow_shard_proposals_total", counter, "", "", "Commands submitted to replicas."},
    metric_row{"burrow_shard_questions_total", counter, "", "", "Reads submitted to replicas."},
    metric_row{"burrow_shard_read_pauses_total", counter, "", "",
               "Times that the reads of a shard paused, because they had used their share of its time."},
    metric_row{"burrow_queue_actors", gauge, "", "", "Open queues. Each has one actor."},
    metric_row{"burrow_waiters", gauge, "", "", "Long polls that are waiting for a message."},
    metric_row{"burrow_job_waiters", gauge, "", "",
               "Requests that wait for a job to end, in queues that this node leads."},
    metric_row{"burrow_shards_damaged", gauge, "", "",
               "Shards that are out of service because they read corrupt data."},
    metric_row{"burrow_shards_quarantined", gauge, "", "",
               "Shards that are out of service because a log entry crashed the process twice."},
    metric_row{"burrow_shard_time_ahead_seconds", gauge, "seconds", "",
               "Largest amount by which a shard's time is ahead of the clock. Shard time runs at half speed until the "
               "clock catches up."},
    metric_row{"burrow_moves_open", gauge, "", "",
               "Messages that are moving to a queue on another shard. The limit is 4096 per shard."},
    metric_row{"burrow_moves_total", counter, "", "", "Messages that have moved to a queue on another shard."},
    metric_row{"burrow_moves_resent_total", counter, "", "",
               "Moving messages that were sent again because the target shard did not respond."},
    metric_row{"burrow_peer_messages_refused_total", counter, "", "",
               "Messages between replicas that could not be decoded or were delivered to the wrong shard."},
    metric_row{"burrow_refused_total", counter, "", "reason", "Operations that a queue actor rejected immediately."},
    metric_row{"burrow_queue_rule_refusals_total", counter, "", "rule",
               "Messages and requests rejected because of a queue's settings."},
    metric_row{"burrow_messages_dropped_total", counter, "", "",
               "Messages dropped from full queues with overflow = drop_oldest."},
    metric_row{"burrow_messages_total", counter, "", "event",
               "Message events in shards led by this node: inserted, taken, deleted, expired, dead (moved to a "
               "dead-letter queue)."},
    metric_row{"burrow_dedupe_total", counter, "", "outcome",
               "Requests recognized as retries (replayed, duplicate), or rejected because of their idempotency key or "
               "producer."},
    metric_row{"burrow_plane_connections", gauge, "", "stream", "Open streams to other nodes."},
    metric_row{"burrow_plane_refusals_total", counter, "", "reason",
               "Connections between nodes that were refused, or closed because of invalid data."},
    metric_row{"burrow_plane_dial_failures_total", counter, "", "", "Failed attempts to connect to other nodes."},
    metric_row{"burrow_plane_stalls_total", counter, "", "",
               "Streams reset because the other node acknowledged nothing for three seconds."},
    metric_row{"burrow_plane_frames_total", counter, "", "direction", "Frames exchanged with other nodes."},
    metric_row{"burrow_plane_bytes_total", counter, "bytes", "direction", "Bytes exchanged with other nodes."},
    metric_row{"burrow_zone_bytes_total", counter, "bytes", "zone, kind",
               "Bytes sent to the nodes of a zone, this node's zone included: replication, forward, snapshot, other."},
    metric_row{"burrow_plane_dropped_total", counter, "", "reason",
               "Frames to other nodes dropped because there was no stream (down), the send queue was full (full), or "
               "the stream was lost."},
    metric_row{"burrow_certificate_expiry_seconds", gauge, "seconds", "",
               "Expiry time of this node's certificate or its CA, whichever is earlier, in Unix time."},
    metric_row{"burrow_certificate_reload_failures_total", counter, "", "",
               "Certificate reloads that failed because the changed files were invalid."},
    metric_row{"burrow_certificate_reload_failing", gauge, "", "",
               "1 while this node's certificate files cannot be loaded, and the previous ones are in use."},
    metric_row{"burrow_forwarded_total", counter, "", "kind",
               "Operations, reads and calls between shards that were forwarded to the shard's leader."},
    metric_row{"burrow_forwarded_across_zones_total", counter, "", "",
               "Operations from this node's clients that were executed in another zone."},
    metric_row{"burrow_bodies_total", counter, "", "from",
               "Message bodies of requests that this node forwarded, by source: the leader's response (leader), a "
               "replica in this zone (zone), or a second request to the leader (fallback)."},
    metric_row{"burrow_forward_served_total", counter, "", "",
               "Operations, reads and calls that this node served for another node."},
    metric_row{"burrow_forward_repeated_total", counter, "", "",
               "Forwarded operations that were retried because the leader changed or the target node was lost."},
    metric_row{"burrow_forward_failed_total", counter, "", "reason",
               "Forwarded operations, reads and calls that failed: no leader, an overloaded or lost node, or an "
               "invalid response."},
    metric_row{"burrow_partition_parts_total", counter, "", "",
               "Operations that this node sent to single partitions, for requests on partitioned queues."},
    metric_row{"burrow_partition_reroutes_total", counter, "", "reason",
               "Operations that were sent again because this node (moved) or the partition (behind) had outdated "
               "settings of a partitioned queue."},
    metric_row{"burrow_partition_free_inserts_total", counter, "", "leader",
               "Inserts that could go to any partition, by where the chosen one has its leader: own_zone or "
               "other_zone."},
    metric_row{"burrow_partition_watches", gauge, "", "",
               "Reads that wait at partitions led by this node, on behalf of long polls and streams on any node."},
    metric_row{"burrow_control_links", gauge, "", "", "Peers connected over the control transport."},
    metric_row{"burrow_control_handshakes_total", counter, "", "outcome",
               "Control connections, dialled or accepted, whose handshake completed, failed or timed out."},
    metric_row{"burrow_control_refused_total", counter, "", "reason",
               "Peers and messages rejected by the control transport: wrong cluster or version, mismatched or "
               "duplicate identity, malformed data, or a limit exceeded."},
    metric_row{"burrow_control_dropped_total", counter, "", "",
               "Control messages dropped because they were too large, the peer was not connected, or its send queue "
               "was full."},
    metric_row{"burrow_leader_moves_total", counter, "", "reason",
               "Leadership transfers that this node ordered as the leader of shard 0. The reason is balance, traffic, "
               "zone (a queue's setting), pin, or fallback (the preferred leader is drained or down)."},
    metric_row{
        "burrow_repeats_total", counter, "", "outcome",
        "Commands retried by a gateway. They got the original result, or arrived too late for that (session_lost)."},
    metric_row{"burrow_restarts_total", counter, "", "kind", "Actors restarted after a failure."},
};

} // namespace

std::span<const metric_row> actor_metric_table() { return rows; }

} // namespace burrow
