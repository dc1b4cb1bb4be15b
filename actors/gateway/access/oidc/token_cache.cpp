#include "actors/gateway/access/oidc/token_cache.hpp"

namespace burrow::oidc {
namespace {

std::size_t memory_of_texts(const std::vector<std::string>& texts) {
  std::size_t bytes = texts.capacity() * sizeof(std::string);
  for (const auto& text : texts) bytes += text.capacity();
  return bytes;
}

std::size_t memory_of_token(const cached_token& token) {
  constexpr std::size_t record_bytes = 512; // an estimate, for the token and for each key
  std::size_t bytes = record_bytes + memory_of_texts(token.facts);
  for (const auto& key : token.keys)
    bytes += record_bytes + memory_of_texts(key->queues) + memory_of_texts(key->claims);
  return bytes;
}

} // namespace

token_cache::token_ptr token_cache::find(const identity::secret_hash& hash, instant now) {
  const auto found = by_hash_.find(hash);
  if (found == by_hash_.end() || now >= found->second->token->until) return nullptr;
  by_use_.splice(by_use_.end(), by_use_, found->second);
  return found->second->token;
}

void token_cache::put(const identity::secret_hash& hash, token_ptr token) {
  if (const auto found = by_hash_.find(hash); found != by_hash_.end()) erase(found->second);
  const auto bytes = memory_of_token(*token);
  by_hash_[hash] = by_use_.insert(by_use_.end(), entry{hash, std::move(token), bytes});
  bytes_ += bytes;
  while (bytes_ > bytes_max_) erase(by_use_.begin());
}

void token_cache::clear() {
  while (!by_use_.empty()) erase(by_use_.begin());
}

void token_cache::erase(std::list<entry>::iterator position) {
  bytes_ -= position->bytes;
  by_hash_.erase(position->hash);
  by_use_.erase(position);
}

} // namespace burrow::oidc
