// The arguments of a job, from its body. They stay JSON text throughout, so that no number is rounded.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>

namespace burrow {

inline constexpr std::size_t argument_summary_bytes_max = 256;
inline constexpr std::string_view task_name_path = "headers.task", task_id_path = "headers.id";

/// Python's `str()` of a UUID with this `hex`. Nothing unless it has 32 digits in lower case.
[[nodiscard]] std::optional<std::string> dashed_uuid(std::string_view hex);

/// The JSON object or array that describes a job. That is its body, or for a Celery task `args`, `kwargs` and
/// `headers`. The first two are also the members of a Django task. A path is like `kwargs.customer_id` or `args.0`.
///
/// kombu writes a UUID, a Decimal or a date as `{"__type__": ..., "__value__": ...}`. In Celery's bodies, such a
/// wrapper also stands for its text.
class job_document {
 public:
  explicit job_document(std::string_view body);

  /// False if the body is not JSON. Celery's headers can be read even if the call is pickled or compressed.
  [[nodiscard]] bool can_read(std::string_view path) const { return !part_with(path).empty(); }
  [[nodiscard]] bool has_path(std::string_view path) const { return !json_at(path).empty(); }
  /// A string loses its quotes, so `42` stands for the number and the string.
  [[nodiscard]] bool has_value(std::string_view path, std::string_view text) const;
  /// Adds its shortest paths to `paths`, until that has `paths_max`.
  void collect_paths(std::set<std::string>& paths, std::size_t paths_max) const;

  /// Empty unless it is a Celery task.
  [[nodiscard]] std::string task_name() const;
  /// For a call: `7, "pdf", customer_id=42`. For another object with a kind: its members, except those that repeat the
  /// id or the kind. Otherwise nothing. It shows masked_arguments() instead, if there are any.
  [[nodiscard]] std::optional<std::string> argument_summary(std::string_view id, std::string_view kind) const;
  /// Celery's headers `argsrepr` and `kwargsrepr`, if the summary would show a value that they do not have. A sender
  /// sets them to hide a secret. Celery fills them for every other task.
  [[nodiscard]] std::optional<std::string> masked_arguments() const;

 private:
  [[nodiscard]] bool is_celery() const { return !headers_.empty(); }
  [[nodiscard]] std::string_view part_with(std::string_view path) const;
  [[nodiscard]] std::string_view json_at(std::string_view path) const;

  std::string content_; ///< empty if it cannot be read
  std::string headers_; ///< `{"headers": ...}`; empty unless the body is Celery's
};

} // namespace burrow
