// The layout of a partitioned queue as protobuf has it, for the codecs of the log and of forwarding.
#pragma once

#include "cluster/codec/commands.hpp"
#include "proto/results.pb.h"

namespace burrow::codec {

void write(proto::layout& out, const queue::layout& in);
void write(proto::layout_mismatch& out, const queue::layout_mismatch& in);
/// An absent one is that of a queue without partitions.
[[nodiscard]] queue::layout read(reader& r, const proto::layout& in);
[[nodiscard]] queue::layout_mismatch read(reader& r, const proto::layout_mismatch& in);

} // namespace burrow::codec
