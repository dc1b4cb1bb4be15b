#include "node/admin/backup/checkpoint_server.hpp"

#include "cluster/backup/copy.hpp"
#include "cluster/codec/status_codec.hpp"
#include "cluster/replica/log/stored_applied.hpp"
#include "node/offline/backup_manifest.hpp"

#include <spdlog/spdlog.h>

#include <filesystem>
#include <thread>
#include <utility>

namespace burrow {
namespace {

constexpr std::size_t slice_bytes = codec::status_text_max - 16;
/// Leaves room for the last pair and for the framing, so that most pages are one slice.
constexpr std::size_t checkpoint_page_bytes = 160 * limits::kib, checkpoint_page_items = 4096;
constexpr auto barrier_patience = std::chrono::seconds(3);

/// A reply is an errc, and then the result or the error's text.
result<std::string_view> checkpoint_result(std::string_view reply) {
  byte_reader in(reply);
  const errc code{in.u16()};
  if (!in.ok()) return error{errc::timed_out, "no response"};
  if (code == errc::ok) return in.rest();
  return error{code == errc::corrupt ? code : errc::unavailable, std::string(in.rest())};
}

} // namespace

std::vector<shard_id> checkpointed_shards(std::string_view reply) {
  std::vector<shard_id> shards;
  if (const auto list = checkpoint_result(reply))
    for (byte_reader in(*list); in.left() >= 2;) shards.push_back({in.u16()});
  return shards;
}

result<scan_page> scan_checkpoint(const checkpoint_channel& ask, std::uint64_t cut_id, family where,
                                  const std::string& from, const std::string& to) {
  std::string encoded;
  for (bool more = true; more;) {
    const auto reply =
        ask({checkpoint_action::scan, cut_id, {}, static_cast<std::uint8_t>(where), from, to, encoded.size()});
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

std::string checkpoint_server::reply_to(const codec::checkpoint_query& query) {
  const std::lock_guard lock(mutex_);
  result<std::string> outcome =
      error{errc::unavailable, "the checkpoint is gone, after a restart or for lack of space"};
  if (query.action == checkpoint_action::create) {
    outcome = create(query.cut, query.barriers);
    if (!outcome) spdlog::warn("cannot create a checkpoint for a backup: {}", outcome.error().context);
  } else if (cut_ == query.cut && query.action == checkpoint_action::scan) {
    outcome = slice(query);
  } else if (cut_ == query.cut && query.action == checkpoint_action::drop) {
    drop();
  }
  std::string reply;
  byte_writer(reply).u16(static_cast<std::uint16_t>(outcome.code()));
  return reply + (outcome ? *outcome : outcome.error().context);
}

result<std::string> checkpoint_server::create(std::uint64_t cut_id, const std::map<shard_id, log_index>& barriers) {
  drop();
  // Only a leader's state has all of its bodies (cluster/README.md rule 5).
  const auto led = led_shards_();
  const auto deadline = std::chrono::steady_clock::now() + barrier_patience;
  std::string shards;
  for (const auto& barrier : barriers) {
    const shard_id shard = barrier.first;
    if (!led.contains(shard)) continue;
    // A replica writes its state within limits::delta_delay_max.
    const auto is_stored = [&] { return stored_applied(*store_, shard).index >= barrier.second; };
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

result<std::string> checkpoint_server::slice(codec::checkpoint_query query) {
  const auto offset = std::exchange(query.offset, 0);
  if (query != page_query_ || page_.empty())
    if (auto read = read_page(query); !read) return read.error();
  return page_.substr(std::min<std::size_t>(offset, page_.size()), slice_bytes);
}

result<void> checkpoint_server::read_page(const codec::checkpoint_query& query) {
  scan_request range;
  range.from = query.from;
  range.to = query.to;
  range.items_max = checkpoint_page_items;
  range.bytes_max = checkpoint_page_bytes;
  range.is_kept = true;
  if (query.family >= family_count) return error{errc::malformed, "the query names an unknown column family"};
  if (!opened_) {
    rocks_options options;
    options.directory = directory_;
    options.read_only = true;
    options.block_cache_bytes = 4 * limits::mib;
    auto store = rocks_store::open(options);
    if (!store) return store.error();
    opened_ = std::move(*store);
  }
  const auto page = opened_->scan(family{query.family}, range, read_tier::disk);
  if (!page) return page.error();
  page_query_ = query;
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
