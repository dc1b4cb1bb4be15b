#include "node/admin/backup/checkpoint_server.hpp"

#include "cluster/backup/copy.hpp"
#include "cluster/codec/status_codec.hpp"
#include "cluster/replica/log/stored_applied.hpp"
#include "node/offline/backup_manifest.hpp"

#include <spdlog/spdlog.h>

#include <filesystem>
#include <thread>

namespace burrow {
namespace {

// A query is `checkpoint_asked`, the action, the cut's id and the arguments. A reply is an errc and then the result or
// the error's text.
enum class checkpoint_action : std::uint8_t { create = 1, scan = 2, drop = 3 };

constexpr std::size_t slice_bytes = codec::status_text_max - 16;
/// Leaves room for the last pair and for the framing, so that most pages are one slice.
constexpr std::size_t checkpoint_page_bytes = 160 * limits::kib, checkpoint_page_items = 4096;
constexpr auto barrier_patience = std::chrono::seconds(3);

std::string checkpoint_query(checkpoint_action action, std::uint64_t cut_id) {
  std::string query(checkpoint_asked);
  byte_writer out(query);
  out.u8(static_cast<std::uint8_t>(action));
  out.u64(cut_id);
  return query;
}

result<std::string_view> checkpoint_result(std::string_view reply) {
  byte_reader in(reply);
  const errc code{in.u16()};
  if (!in.ok()) return error{errc::timed_out, "no response"};
  if (code == errc::ok) return in.rest();
  return error{code == errc::corrupt ? code : errc::unavailable, std::string(in.rest())};
}

} // namespace

std::string create_checkpoint_query(std::uint64_t cut_id, const backup::barriers& reached) {
  auto query = checkpoint_query(checkpoint_action::create, cut_id);
  byte_writer out(query);
  for (const auto& [shard, index] : reached) {
    out.u16(shard.value);
    out.u64(index.value);
  }
  return query;
}

std::vector<shard_id> checkpointed_shards(std::string_view reply) {
  std::vector<shard_id> shards;
  if (const auto list = checkpoint_result(reply))
    for (byte_reader in(*list); in.left() >= 2;) shards.push_back({in.u16()});
  return shards;
}

std::string drop_checkpoint_query(std::uint64_t cut_id) { return checkpoint_query(checkpoint_action::drop, cut_id); }

result<scan_page> scan_checkpoint(const checkpoint_channel& ask, std::uint64_t cut_id, family where,
                                  const std::string& from, const std::string& to) {
  std::string encoded;
  for (bool more = true; more;) {
    auto query = checkpoint_query(checkpoint_action::scan, cut_id);
    byte_writer out(query);
    out.u64(encoded.size());
    out.u8(static_cast<std::uint8_t>(where));
    out.sized(from);
    out.sized(to);
    const auto reply = ask(query);
    const auto slice = checkpoint_result(reply);
    if (!slice) return slice.error();
    encoded += *slice;
    if (encoded.size() > backup::object_bytes_max) return error{errc::corrupt, "a page is too large"};
    more = slice->size() == slice_bytes;
  }
  scan_page page;
  byte_reader in(encoded);
  page.complete = in.u8() != 0;
  const auto decoded = backup::for_each_pair(in.rest(), [&](std::string_view key, std::string_view value) {
    page.items.emplace_back(key, value);
    return result<void>{};
  });
  if (!decoded) return decoded.error();
  return page;
}

checkpoint_server::checkpoint_server(const std::string& data, std::shared_ptr<rocks_store> store,
                                     std::function<std::set<shard_id>()> led_shards)
    : directory_(data + "/backup-checkpoint")
    , store_(std::move(store))
    , led_shards_(std::move(led_shards)) {
  drop();
}

std::optional<std::uint64_t> checkpoint_server::cut() const {
  const std::lock_guard lock(mutex_);
  return cut_;
}

std::string checkpoint_server::reply_to(std::string_view query) {
  byte_reader in(query.substr(checkpoint_asked.size()));
  const checkpoint_action action{in.u8()};
  const auto cut_id = in.u64();
  const std::lock_guard lock(mutex_);
  result<std::string> outcome =
      error{errc::unavailable, "the checkpoint is gone, after a restart or for lack of space"};
  if (action == checkpoint_action::create) {
    outcome = create(cut_id, in);
    if (!outcome) spdlog::warn("cannot create a checkpoint for a backup: {}", outcome.error().context);
  } else if (cut_ == cut_id && action == checkpoint_action::scan) {
    const auto offset = in.u64();
    outcome = slice(in.rest(), offset);
  } else if (cut_ == cut_id && action == checkpoint_action::drop) {
    drop();
  }
  std::string reply;
  byte_writer(reply).u16(static_cast<std::uint16_t>(outcome.code()));
  return reply + (outcome ? *outcome : outcome.error().context);
}

result<std::string> checkpoint_server::create(std::uint64_t cut_id, byte_reader& in) {
  drop();
  // Only a leader's state has all of its bodies (cluster/README.md rule 5).
  const auto led = led_shards_();
  const auto deadline = std::chrono::steady_clock::now() + barrier_patience;
  std::string shards;
  while (in.left() > 0) {
    const shard_id shard{in.u16()};
    const log_index barrier{in.u64()};
    if (!led.contains(shard)) continue;
    // A replica writes its state within limits::delta_delay_max.
    const auto is_stored = [&] { return stored_applied(*store_, shard).index >= barrier; };
    while (!is_stored() && std::chrono::steady_clock::now() < deadline)
      std::this_thread::sleep_for(std::chrono::milliseconds(5));
    if (is_stored()) byte_writer(shards).u16(shard.value);
  }
  if (shards.empty()) return shards;
  auto done = make_empty_directory(directory_);
  if (done) done = store_->checkpoint(directory_);
  if (!done) {
    drop();
    return done.error();
  }
  cut_ = cut_id;
  return shards;
}

result<std::string> checkpoint_server::slice(std::string_view request, std::uint64_t offset) {
  if (request != page_request_ || page_.empty())
    if (auto read = read_page(request); !read) return read.error();
  return page_.substr(std::min<std::size_t>(offset, page_.size()), slice_bytes);
}

result<void> checkpoint_server::read_page(std::string_view request) {
  byte_reader in(request);
  const auto where = in.u8();
  scan_request range;
  range.from = in.sized();
  range.to = in.sized();
  range.items_max = checkpoint_page_items;
  range.bytes_max = checkpoint_page_bytes;
  range.is_kept = true;
  if (!in.done() || where >= family_count) return error{errc::malformed, "the query cannot be decoded"};
  if (!opened_) {
    rocks_options options;
    options.directory = directory_;
    options.read_only = true;
    options.block_cache_bytes = 4 * limits::mib;
    auto store = rocks_store::open(options);
    if (!store) return store.error();
    opened_ = std::move(*store);
  }
  const auto page = opened_->scan(family{where}, range, read_tier::disk);
  if (!page) return page.error();
  page_request_ = request;
  page_.assign(1, page->complete ? '\1' : '\0');
  for (const auto& [key, value] : page->items) backup::append_pair(page_, key, value);
  return {};
}

void checkpoint_server::drop() {
  cut_.reset();
  opened_.reset();
  std::string().swap(page_);
  std::error_code cause;
  std::filesystem::remove_all(directory_, cause);
  if (cause) spdlog::warn("cannot remove {}: {}", directory_, cause.message());
}

} // namespace burrow
