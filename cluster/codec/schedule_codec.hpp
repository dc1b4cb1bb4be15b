// Schedules as protobuf has them, in the log and between nodes. Private to cluster/codec.
#pragma once

#include "cluster/codec/commands.hpp"
#include "cluster/queue/types/schedule.hpp"
#include "proto/forward.pb.h"

namespace burrow::codec {

void write(proto::schedule_run& out, const queue::schedule_run& in);
[[nodiscard]] queue::schedule_run read(reader& r, const proto::schedule_run& in);
/// These two leave out `fallback`, which the codec of the log handles.
void write(proto::change_schedule& out, const queue::change_schedule& in);
[[nodiscard]] queue::change_schedule read(reader& r, const proto::change_schedule& in);

void write(proto::query& out, const queue::list_schedules& in);
void write(proto::query& out, const queue::list_due_schedules& in);
[[nodiscard]] queue::list_schedules read(reader& r, const proto::list_schedules& in);
[[nodiscard]] queue::list_due_schedules read(reader& r, const proto::list_due_schedules& in);

void write(proto::answer& out, const queue::schedules_answer& in);
void write(proto::answer& out, const queue::due_schedules_answer& in);
[[nodiscard]] queue::schedules_answer read(reader& r, const proto::schedules_answer& in);
[[nodiscard]] queue::due_schedules_answer read(reader& r, const proto::due_schedules_answer& in);

} // namespace burrow::codec
