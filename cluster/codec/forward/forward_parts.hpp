// Queries, replies and answers as protobuf has them (proto/forward.proto). Private to cluster/codec and the codec of
// operations (actors/forwarding/forward_codec.cpp). What is read is within the limits, or the reader is
// not ok.
#pragma once

#include "cluster/codec/commands.hpp"
#include "cluster/queue/types/query.hpp"
#include "proto/forward.pb.h"

#include <cstddef>

namespace burrow::codec {

void write(proto::query& out, const queue::query& in);
void write(proto::reply& out, const queue::reply& in);
void write(proto::answer& out, const queue::answer& in);
void write(proto::forward_get_bodies& out, const std::vector<queue::body_ref>& in);
[[nodiscard]] std::vector<queue::body_ref> read(reader& r, const proto::forward_get_bodies& in);
[[nodiscard]] queue::query read(reader& r, const proto::query& in);
[[nodiscard]] queue::reply read(reader& r, const proto::reply& in);
[[nodiscard]] queue::answer read(reader& r, const proto::answer& in);

using body_fields = google::protobuf::RepeatedPtrField<proto::forward_body>;
void write(body_fields& out, const std::vector<shared_bytes>& in);
/// Moves the bytes out: a large body is not copied once more.
[[nodiscard]] std::vector<shared_bytes> read(reader& r, body_fields& in);
void write(proto::forward_error& out, const error& in);
[[nodiscard]] error read(reader& r, const proto::forward_error& in);

/// A code that this version does not know is malformed: nobody could say whether anything was done.
[[nodiscard]] errc read_code(reader& r, std::uint32_t code);
/// Whether so many may stand in one list.
void bounded(reader& r, int count, std::size_t most);

// Shared by replies and answers.
void write(proto::message_view& out, const queue::message& in);
void write(proto::body_reference& out, const queue::body_ref& in);
void write(proto::settings_view& out, const queue::settings& in);
void write(proto::task_view& out, const queue::task_view& in);
[[nodiscard]] queue::message read(reader& r, const proto::message_view& in);
[[nodiscard]] queue::body_ref read(const proto::body_reference& in);
[[nodiscard]] queue::settings read(reader& r, const proto::settings_view& in);
[[nodiscard]] queue::task_view read(reader& r, const proto::task_view& in);

} // namespace burrow::codec
