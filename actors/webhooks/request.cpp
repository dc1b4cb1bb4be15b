#include "actors/webhooks/request.hpp"

#include "actors/webhooks/message_headers.hpp"
#include "actors/text/json_write.hpp"
#include "actors/text/trace_context.hpp"
#include "actors/webhooks/rules/retry.hpp"
#include "actors/webhooks/rules/signature.hpp"

#include <algorithm>

namespace burrow::webhooks {
namespace {

constexpr const char* media_json = "application/json";
constexpr std::uint16_t status_too_many_requests = 429;

std::string storable_error(std::string_view text) {
  std::string out{text.substr(0, queue::attempt_error_bytes_max)};
  std::ranges::replace_if(
      out, [](char c) { return c < 0x20 || c > 0x7E; }, '?');
  return out;
}

result<void> prepare_mail(destination& to, const policy& rules) {
  const auto& url = to.view.record.options.url;
  if (auto allowed = rules.check_mailto(url); !allowed) return allowed;
  to.mail = parse_mailto(url).value();
  to.url = rules.mail_url();
  return {};
}

result<void> prepare_http(destination& to, const policy& rules) {
  const auto& record = to.view.record;
  to.url = record.options.url;
  to.key = rules.open_secret(record.secret).value_or("");
  to.previous_key = rules.open_secret(record.previous_secret).value_or("");
  if (to.key.empty())
    return error{errc::unavailable, "The signing secret cannot be decrypted. Rotate the secret, or give every node the "
                                    "secret_key_file that it was created with."};
  if (!rules.open_headers(to.view.record.options))
    return error{errc::unavailable, "The values of the headers cannot be decrypted. Set the headers again, or give "
                                    "every node the secret_key_file that they were stored with."};
  // The settings may have changed since the subscription was created.
  return rules.check_url(to.url);
}

std::string zaqar_notification(const destination& to, const queue::message& message, std::string_view body) {
  json_writer json;
  json.begin_object();
  json.key("body").any_bytes(body);
  json.member("ttl", seconds_left(message.expires, message.ttl_start()));
  json.member("queue_name", to.view.source.queue);
  json.member("Message_Type", "Notification");
  return json.end_object().take();
}

bool is_notification(const destination& to) {
  return to.mail || to.view.record.options.format == queue::delivery_format::zaqar;
}

/// An upper bound. JSON needs up to six bytes for one, and a mail escapes that text again.
std::size_t notification_bytes(const destination& to, std::size_t body_bytes) {
  constexpr std::size_t escaped = 6, frame_bytes = 128;
  const auto& options = to.view.record.options;
  const auto plain =
      std::min(escaped * (body_bytes + to.view.source.queue.size()) + frame_bytes, notification_bytes_max);
  if (to.mail) return 2 * plain + escaped * (options.url.size() + to.view.source.tenant.size()) + frame_bytes;
  if (!options.post_data) return plain;
  return std::min(to.placeholders * plain + options.post_data->size(), notification_bytes_max);
}

std::size_t count_placeholders(std::string_view post_data) {
  std::size_t count = 0;
  for (auto at = post_data.find(message_placeholder); at != std::string_view::npos;
       at = post_data.find(message_placeholder, at + message_placeholder.size()))
    ++count;
  return count;
}

std::string with_message(std::string_view post_data, std::string_view json) {
  std::string out;
  for (auto at = post_data.find(message_placeholder); at != std::string_view::npos;
       at = post_data.find(message_placeholder)) {
    out.append(post_data.substr(0, at)).append(json);
    post_data.remove_prefix(at + message_placeholder.size());
  }
  return out.append(post_data);
}

std::string mail_json(const destination& to, const mail_target& mail, std::string_view text) {
  json_writer json;
  json.begin_object();
  json.member("account", to.view.source.tenant);
  json.member("to", mail.to);
  json.member("from", null_if_empty(mail.from));
  json.member("subject", mail.subject);
  json.member("text", text);
  return json.end_object().take();
}

void add_signature(outbound_request& request, const destination& to, const std::string& id, instant now) {
  std::vector<std::string> keys{to.key};
  if (!to.previous_key.empty() && now < to.view.record.previous_secret_expires) keys.push_back(to.previous_key);
  const auto seconds = now.ms / 1000;
  request.headers.emplace_back("webhook-timestamp", std::to_string(seconds));
  request.headers.emplace_back("webhook-signature", signature_header(keys, id, seconds, request.body));
}

} // namespace

void add_default_header(outbound_request& request, const char* lower_name, std::string_view value) {
  if (!value.empty() && is_header_value(value) && !has_header(request.headers, lower_name))
    request.headers.emplace_back(lower_name, value);
}

destination_ptr destination_of(queue::subscription_view view, shard_id shard, const policy& rules,
                               std::optional<sns_signer> signer, default_dead_letters dead_letters) {
  auto out = std::make_shared<destination>();
  out->dead_letters = dead_letters;
  if (view.record.options.format == queue::delivery_format::sns && rules.sns().format != nullptr)
    out->format = rules.sns().format(view, rules, signer ? &*signer : nullptr);
  out->view = std::move(view);
  out->view.record.options.dialect_options = std::string{}; // large, and of no use here
  out->view.record.recent_attempts = {};
  out->shard = shard;
  out->attributes_of = rules.attributes_of();
  out->placeholders = count_placeholders(out->view.record.options.post_data.value_or(""));
  const auto& source = out->view.source;
  out->delivery_queue = {source.tenant, queue::delivery_queue_name(source.queue, out->view.record.id)};
  const auto ready = is_mailto(out->view.record.options.url) ? prepare_mail(*out, rules) : prepare_http(*out, rules);
  if (!ready) out->problem = storable_error(ready.error().context);
  return out;
}

std::size_t memory_of(const destination& to, const queue::message& message) {
  constexpr std::size_t map_node_bytes = 96;
  std::size_t bytes = sizeof message + message.attributes.tracestate.size() + message.body.size;
  for (const auto& [name, value] : message.attributes.meta) bytes += map_node_bytes + name.size() + value.size();
  if (to.controls().sends_attributes) bytes += attribute_headers_bytes_max;
  if (to.format) bytes += to.format->extra_bytes(message);
  return bytes + (is_notification(to) ? notification_bytes(to, message.body.size) : 0);
}

result<outbound_request> request_of(const destination& to, const queue::message& message, std::string_view stored_body,
                                    instant now) {
  const auto& options = to.view.record.options;
  const auto body = message.client_body(stored_body);
  const auto id = message.id.text26();
  outbound_request out{.url = to.url, .timeout = to.timeout(), .is_post = true};
  const bool is_wrapped = is_notification(to);
  const auto check_size = [&](std::size_t bytes) -> result<void> {
    if (!is_wrapped || bytes <= notification_bytes_max) return {};
    return error{errc::too_large, "the notification would be larger than 4 MiB"};
  };
  if (const auto fits = check_size(body.size()); !fits) return fits.error();
  if (is_wrapped) out.body = zaqar_notification(to, message, body);
  if (const auto fits = check_size(out.body.size()); !fits) return fits.error();
  if (to.mail) { // the relay is the operator's, so it gets none of the tenant's headers
    out.headers = {{"content-type", media_json}, {"webhook-id", id}};
    out.body = mail_json(to, *to.mail, out.body);
    return out;
  }
  out.headers = options.headers;
  if (is_wrapped) {
    if (options.post_data) {
      const auto rest = options.post_data->size() - to.placeholders * message_placeholder.size();
      if (const auto fits = check_size(rest + to.placeholders * out.body.size()); !fits) return fits.error();
      out.body = with_message(*options.post_data, out.body);
    }
    add_default_header(out, "content-type", media_json);
  } else if (to.format) {
    if (const auto written = to.format->write(out, message, stored_body); !written) return written.error();
  } else {
    out.body = body;
    add_default_header(out, "content-type", message.attributes.content_type);
    add_default_header(out, "content-type", "application/octet-stream");
    const auto& meta = message.attributes.meta;
    if (const auto encoding = meta.find("content-encoding");
        encoding != meta.end() && are_content_codings(encoding->second))
      add_default_header(out, "content-encoding", encoding->second);
  }
  const auto trace = message_trace(message.attributes);
  add_default_header(out, "traceparent", trace.parent);
  add_default_header(out, "tracestate", trace.state);
  out.headers.emplace_back("webhook-id", id);
  add_message_headers(out.headers, to, message, stored_body);
  add_signature(out, to, id, now);
  return out;
}

result<outbound_request> sample_request(const destination& to, message_id id, instant now) {
  queue::message sample;
  sample.id = id;
  sample.created = now;
  sample.attributes.content_type = media_json;
  sample.attributes.original_id = id.text26();
  auto out = request_of(to, sample, R"({"test": true})", now);
  if (out) out->headers.emplace_back("webhook-test", "true");
  return out;
}

std::string attempt_outcome::describe() const {
  if (status == 0) return error;
  return "the receiver responded with status " + std::to_string(status) + (error.empty() ? "" : "; " + error);
}

attempt_outcome outcome_of(const result<outbound_response>& response, instant now) {
  if (!response) {
    const auto kind = response.code() == errc::timed_out           ? outcome_kind::timeout
                      : response.code() == errc::invalid_parameter ? outcome_kind::refused
                                                                   : outcome_kind::connection_error;
    return {.kind = kind, .error = storable_error(response.error().context), .ended = now};
  }
  const auto status = static_cast<std::uint16_t>(response->status);
  if (status / 100 == 2) return {.status = status, .ended = now};
  auto pause = parse_retry_after(response->header("retry-after"), now);
  if (!pause && status == status_too_many_requests) pause = retry_after_min;
  return {.kind = outcome_kind::http_error,
          .status = status,
          .error = status / 100 == 3 ? "redirects are not followed" : "",
          .retry_after = pause,
          .ended = now};
}

} // namespace burrow::webhooks
