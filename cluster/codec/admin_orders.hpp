// Reports and orders between the planner and the leaders of groups, for admin_codec. Private to cluster/codec.
#pragma once

#include "cluster/base/result.hpp"
#include "cluster/placement/join.hpp"
#include "proto/admin.pb.h"

namespace burrow::codec {

void write_order(proto::report_order& out, const placement::report_order& in);
void write_order(proto::group_order& out, const placement::group_order& in);
void write_order(proto::groups_request& out, const placement::groups_request& in);
void write_order(proto::groups_reply& out, const placement::groups_reply& in);
void write_order(proto::move_order& out, const placement::move_order& in);
void write_order(proto::pin_order& out, const placement::pin_order& in);
void write_order(proto::finalize_order& out, const placement::finalize_order& in);
/// Errors: malformed, too_large.
[[nodiscard]] result<placement::admin_message> read_order(const proto::report_order& in);
[[nodiscard]] result<placement::admin_message> read_order(const proto::group_order& in);
[[nodiscard]] result<placement::admin_message> read_order(const proto::groups_request& in);
[[nodiscard]] result<placement::admin_message> read_order(const proto::groups_reply& in);
[[nodiscard]] result<placement::admin_message> read_order(const proto::move_order& in);
[[nodiscard]] result<placement::admin_message> read_order(const proto::pin_order& in);
[[nodiscard]] result<placement::admin_message> read_order(const proto::finalize_order& in);

} // namespace burrow::codec
