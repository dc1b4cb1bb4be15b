// Reading the settings: file, then environment, then flags. What Boost.Program_options says of an unknown flag has no
// suggestion, so unknown flags are let through it and refused here.
#include "node/base/settings/settings.hpp"

#include "actors/common/text_file.hpp"
#include "actors/common/whole_file.hpp"
#include "actors/gateway/api/names.hpp"
#include "actors/gateway/access/proxies.hpp"
#include "actors/gateway/server/tls_ciphers.hpp"
#include "actors/text/json_scan.hpp"
#include "node/base/resources/disk_reserve.hpp"
#include "node/base/resources/sizing.hpp"
#include "node/base/settings/backup_settings.hpp"
#include "node/base/settings/brand.hpp"
#include "node/base/settings/keystone_settings.hpp"
#include "node/base/settings/mode_defaults.hpp"
#include "node/base/settings/webhook_settings.hpp"
#include "node/base/settings/settings_file.hpp"
#include "node/base/text.hpp"

#include <boost/program_options.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <limits>
#include <map>
#include <set>

extern char** environ; // NOLINT: POSIX names it

namespace burrow {
namespace {

std::size_t index_of(std::string_view key) {
  return static_cast<std::size_t>(std::ranges::find(settings_table(), key, &setting_row::key) -
                                  settings_table().begin());
}

namespace po = boost::program_options;

error invalid(std::string text) { return {errc::config_invalid, std::move(text)}; }

hash_sign hash_in(const setting_row& row) {
  constexpr std::string_view of_plain_words[] = {"http",    "admin", "sqs",  "zaqar",
                                                 "cluster", "join",  "auth", "log.level"};
  if (row.key == "accept_loss") return hash_sign::text;
  return row.measure != unit::text || std::ranges::count(of_plain_words, row.key) > 0 ? hash_sign::comment
                                                                                      : hash_sign::either;
}

std::vector<std::string> keys() {
  std::vector<std::string> names;
  for (const auto& row : settings_table()) names.emplace_back(row.key);
  return names;
}

std::string suggestion(std::string_view word, const std::vector<std::string>& names) {
  const auto near = nearest(word, names);
  return near ? fmt::format("; did you mean {}?", *near) : std::string{};
}

struct flag_value {
  std::string name, value;
};

result<std::vector<flag_value>> parse_flags(const std::vector<std::string>& arguments) {
  po::options_description known;
  std::vector<std::string> names{"--config"};
  known.add_options()("config", po::value<std::string>());
  for (const auto& row : settings_table()) {
    const auto flag = flag_of(row);
    names.push_back(flag);
    auto* value = po::value<std::string>();
    if (row.measure == unit::flag) value->implicit_value("true");
    known.add_options()(flag.substr(2).c_str(), value);
  }
  std::vector<po::option> options;
  try {
    options = po::command_line_parser(arguments)
                  .options(known)
                  .style(po::command_line_style::default_style & ~po::command_line_style::allow_guessing)
                  .allow_unregistered()
                  .run()
                  .options;
  } catch (const po::error& e) {
    return invalid(e.what());
  }
  std::vector<flag_value> out;
  for (const auto& option : options) {
    if (option.unregistered || option.position_key >= 0) {
      const std::string word = option.original_tokens.empty() ? option.string_key : option.original_tokens.front();
      const auto name = word.substr(0, word.find('='));
      if (!word.starts_with('-'))
        return invalid(
            fmt::format("serve accepts only flags, not \"{}\"{}", one_line(word, 60), suggestion("--" + name, names)));
      return invalid(fmt::format("unknown flag {}{}", word, suggestion(name, names)));
    }
    out.push_back({option.string_key, option.value.empty() ? "" : option.value.front()});
  }
  return out;
}

/// What is wrong between settings, and which: the line of the first is named.
struct mistake {
  std::vector<std::string_view> keys;
  std::string text;
};

/// What concerns the other nodes.
void check_cluster(const settings& s, std::vector<mistake>& out) {
  const auto own = parse_endpoints(s.cluster.empty() ? cluster_default : s.cluster);
  if (s.dev)
    out.push_back({{"dev"}, "cannot join or start a cluster; remove the settings cluster, join and bootstrap_expect"});
  if (!s.definitions.empty())
    out.push_back({{"definitions"},
                   "is for a single node, because the files of several members could differ; start the cluster, then "
                   "run burrow apply -f " +
                       s.definitions});
  const int files = !s.cluster_certificate.empty() + !s.cluster_key.empty() + !s.cluster_ca.empty();
  if (!own)
    out.push_back({{"cluster"}, own.error().context});
  else if (own->front().tls)
    out.push_back({{"cluster"}, "must be HOST:PORT without https://; use cluster_certificate for TLS between nodes"});
  else if (own->size() != 1 || own->front().port == 0 || own->front().port == 65535)
    out.push_back({{"cluster"}, fmt::format("must be one HOST:PORT with port 1 to 65534, not \"{}\"", s.cluster)});
  else if (files == 0 && !is_loopback(own->front().host) && !s.insecure_cluster)
    out.push_back({{"cluster", "insecure_cluster"},
                   fmt::format("{} is not a loopback address, and no certificates are set: anyone who reaches it could "
                               "exhaust this node's memory and impersonate a node. Create certificates (burrow cert "
                               "--help), or pass --insecure-cluster to allow this.",
                               own->front().host)});
  if (files != 0 && files != 3)
    out.push_back(
        {{!s.cluster_certificate.empty() ? "cluster_certificate"
          : !s.cluster_key.empty()       ? "cluster_key"
                                         : "cluster_ca"},
         fmt::format("{} of cluster_certificate, cluster_key, cluster_ca are set; set all three or none", files)});
  if (const auto checked = parse_endpoints(s.bootstrap_check); !s.bootstrap_check.empty() && !checked)
    out.push_back({{"bootstrap_check"}, checked.error().context});
  const auto others = s.join.empty() ? std::vector<endpoint>{} : parse_endpoints(s.join);
  if (!others)
    out.push_back({{"join"}, others.error().context});
  else if (s.bootstrap_expect > 0 && others->empty())
    out.push_back({{"bootstrap_expect", "join"},
                   fmt::format("requires join to list all {} nodes, including this one", s.bootstrap_expect)});
  else if (s.bootstrap_expect > 0 && others->size() != s.bootstrap_expect)
    out.push_back({{"bootstrap_expect", "join"},
                   fmt::format("{}, but join lists {} addresses; it must list all nodes, including this one",
                               s.bootstrap_expect, others->size())});
}

void check_names(const settings& s, std::vector<mistake>& out) {
  for (const auto& [name, text] : {std::pair{"node", &s.node}, std::pair{"zone", &s.zone}}) {
    const bool visible = std::ranges::all_of(*text, [](char c) { return c > 0x20 && c < 0x7F; });
    const bool plain = std::ranges::all_of(*text, [](char c) {
      return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '.' || c == '_' || c == '-';
    });
    if (text->empty() || text->size() > 63 || !visible)
      out.push_back({{name}, fmt::format("must be 1 to 63 visible ASCII characters, not \"{}\"", one_line(*text, 70))});
    else if (in_cluster(s) && !plain)
      out.push_back({{name}, fmt::format("must use only [a-z0-9._-] in a cluster, not \"{}\"", one_line(*text, 70))});
  }
}

using address_setting = std::pair<std::string_view, std::string>;
std::vector<address_setting> listening(const settings& s) {
  std::vector<address_setting> out{{"http", s.http}, {"admin", s.admin}};
  if (!s.sqs.empty()) out.emplace_back("sqs", s.sqs);
  if (!s.zaqar.empty()) out.emplace_back("zaqar", s.zaqar);
  return out;
}

void check_sqs(const settings& s, std::vector<mistake>& out) {
  if (const auto why = name_problem(s.sqs_account); !why.empty())
    out.push_back({{"sqs.account"}, fmt::format("is not a valid account name. {}", why)});
  const bool region =
      !s.sqs_region.empty() && s.sqs_region.size() <= 63 && std::ranges::all_of(s.sqs_region, [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-';
      });
  if (!region)
    out.push_back(
        {{"sqs.region"}, fmt::format("must match [a-z0-9-]{{1,63}}, not \"{}\"", one_line(s.sqs_region, 70))});
  const auto begin = s.sqs_url.find("://");
  const auto scheme = s.sqs_url.substr(0, std::min(begin, s.sqs_url.size()));
  const bool plain = begin != std::string::npos && (scheme == "http" || scheme == "https") &&
                     s.sqs_url.size() > begin + 3 && s.sqs_url.find_first_of("/?# ", begin + 3) == std::string::npos;
  if (!s.sqs_url.empty() && !plain)
    out.push_back(
        {{"sqs.url"},
         fmt::format("must be http://HOST or https://HOST:PORT without a path, not \"{}\"", one_line(s.sqs_url, 100))});
}

void check_tls(const settings& s, std::vector<mistake>& out) {
  const bool certificate = !s.tls_certificate.empty(), key = !s.tls_key.empty();
  if (certificate != key)
    out.push_back({{certificate ? "tls.certificate" : "tls.key"}, "tls.certificate and tls.key must be set together"});
  if (!is_tls_cipher_list(s.tls_ciphers)) out.push_back({{"tls.ciphers"}, "selects no TLS 1.2 cipher suite"});
  if (!s.tls_client_ca.empty() && !certificate && !key)
    out.push_back({{"tls.client_ca", "tls.certificate"},
                   "client certificates work only on https:// addresses, which require tls.certificate and tls.key"});
  for (const auto& [name, text] : listening(s)) {
    const auto endpoints = parse_endpoints(text);
    if (endpoints && !certificate && !key && std::ranges::any_of(*endpoints, &endpoint::tls))
      out.push_back({{name, "tls.certificate"},
                     "https requires tls.certificate and tls.key; create them with burrow cert server"});
  }
}

/// Certificates and secrets are read while signals wait: what never ends would leave a node that only SIGKILL ends.
void check_files(const settings& s, std::vector<mistake>& out) {
  for (const auto& [name, path] :
       {std::pair{"cluster_certificate", &s.cluster_certificate}, std::pair{"cluster_key", &s.cluster_key},
        std::pair{"cluster_ca", &s.cluster_ca}, std::pair{"secret_key_file", &s.secret_key_file},
        std::pair{"tls.certificate", &s.tls_certificate}, std::pair{"tls.key", &s.tls_key},
        std::pair{"tls.client_ca", &s.tls_client_ca}, std::pair{"keystone.ca", &s.keystone_ca},
        std::pair{"keystone.password_file", &s.keystone_password_file}, std::pair{"webhooks.ca", &s.webhooks_ca}})
    if (const auto file = check_is_file(*path); !file)
      out.push_back({{name}, fmt::format("{} is {}", one_line(*path, 200), file.error().context)});
}

void check_auth(const settings& s, std::vector<mistake>& out) {
  if (s.auth != "none" && s.auth != "keys" && !uses_keystone(s) && !uses_oidc(s))
    out.push_back(
        {{"auth"},
         fmt::format("must be none, keys, keystone, keys,keystone, keys,oidc or keys,keystone,oidc, not \"{}\"",
                     one_line(s.auth, 40))});
  if (!uses_oidc(s)) return;
  if (s.oidc_issuers.empty()) out.push_back({{"oidc.issuers"}, "is required with auth = " + s.auth});
  if (s.secret_key_file.empty())
    out.push_back({{"secret_key_file"},
                   "is required with OpenID Connect, or anyone with a backup could forge a session. Create it with "
                   "burrow cert secrets."});
}

/// Rules between settings, and addresses.
std::vector<mistake> check(const settings& s) {
  std::vector<mistake> out;
  for (const auto& [name, text] : listening(s)) {
    const auto endpoints = parse_endpoints(text);
    if (!endpoints) {
      out.push_back({{name}, endpoints.error().context});
      continue;
    }
    const auto open = std::ranges::find_if(
        *endpoints, [&](const endpoint& e) { return !is_loopback(e.host) && !(e.tls && s.auth != "none"); });
    if (open == endpoints->end() || s.insecure_http) continue;
    const char* const why = s.auth == "none"
                                ? "authentication is off: any client that reaches it has full access to all accounts"
                                : "TLS is off: keys and messages can be read in transit";
    out.push_back(
        {{name, "insecure_http"},
         fmt::format("{} is not a loopback address, and {}. To allow this, pass --insecure-http.", open->host, why)});
  }
  check_tls(s, out);
  check_files(s, out);
  check_sqs(s, out);
  check_names(s, out);
  if (in_cluster(s)) check_cluster(s, out);
  for (auto& [key, text] : backup_mistakes(s)) out.push_back({{key}, std::move(text)});
  for (auto& [key, text] : dashboard_mistakes(s)) out.push_back({{key}, std::move(text)});
  if (const auto known = parse_host_names(s.http_names); !known) out.push_back({{"http.names"}, known.error().context});
  if (const auto known = trusted_proxies::of(s.proxy_trusted); !known)
    out.push_back({{"proxy.trusted"}, known.error().context});
  // The default is exempt, so that a cluster with fewer shards needs no second setting.
  if (s.shards_per_account > std::max<std::uint64_t>(s.shards, limits::shards_per_tenant))
    out.push_back({{"shards_per_account", "shards"}, fmt::format("must not exceed shards, which is {}", s.shards)});
  if (s.definitions.starts_with("--")) out.push_back({{"definitions"}, "needs a path"});
  if (s.data.empty()) out.push_back({{"data"}, "must not be empty"});
  if (s.disk_stop >= s.disk_low) out.push_back({{"disk.stop", "disk.low"}, "must be below disk.low"});
  for (auto& [key, text] : keystone_mistakes(s)) out.push_back({{key}, std::move(text)});
  for (auto& [key, text] : webhook_mistakes(s)) out.push_back({{key}, std::move(text)});
  check_auth(s, out);
  if (s.upgrade_finalize != "auto" && s.upgrade_finalize != "manual")
    out.push_back({{"upgrade.finalize"}, "must be auto or manual"});
  constexpr std::string_view levels[] = {"debug", "info", "warn", "error"};
  if (std::ranges::count(levels, s.log_level) == 0)
    out.push_back({{"log.level"}, fmt::format("must be debug, info, warn or error, not \"{}\"", s.log_level)});
  if (s.log_format != "text" && s.log_format != "json")
    out.push_back({{"log.format"}, fmt::format("must be text or json, not \"{}\"", one_line(s.log_format, 70))});
  return out;
}

/// Reads on after a mistake, so that all of them are told at once.
class settings_reader {
 public:
  settings_reader() { out_.sources.assign(settings_table().size(), "default"); }

  void read_file(const std::string& path) {
    out_.file = path;
    const auto text = read_text_file(path);
    if (!text) return mistakes_.push_back(text.error().context);
    std::map<std::string_view, std::size_t> lines; // of each setting
    for (const auto& line : setting_lines(*text)) {
      const auto where = fmt::format("{}:{}", path, line.number);
      // A name that includes its section is complete, so such a line can be appended to any file.
      const bool is_complete = line.name.find('.') != std::string::npos;
      const auto& key = is_complete ? line.name : line.key;
      const auto row = std::ranges::find(settings_table(), key, &setting_row::key);
      if (!line.mistake.empty())
        mistakes_.push_back(fmt::format("{}: {}", where, line.mistake));
      else if (row == settings_table().end())
        mistakes_.push_back(fmt::format("{}: unknown setting {}{}", where, one_line(key, 60), suggestion(key, keys())));
      else {
        const auto [first, fresh] = lines.try_emplace(row->key, line.number);
        if (!fresh)
          out_.warnings.push_back(
              fmt::format("{}: {} is already set on line {}; the last value is used", where, row->key, first->second));
        read_line(*row, line.raw, where);
      }
    }
  }

  void read_environment(const std::map<std::string, std::string>& variables) {
    for (const auto& row : settings_table()) {
      const auto name = variable_of(row);
      if (const auto found = variables.find(name); found != variables.end()) set(row, found->second, name);
    }
  }

  void read_flags(const std::vector<flag_value>& flags) {
    std::set<std::string_view> given;
    for (const auto& flag : flags) {
      for (const auto& row : settings_table()) {
        if (flag_of(row).substr(2) != flag.name) continue;
        if (!given.insert(row.key).second)
          out_.warnings.push_back(fmt::format("--{} is given twice; the last value is used", flag.name));
        // Program_options fills an implicit value in only when it stores, which we do ourselves.
        const bool alone = row.measure == unit::flag && flag.value.empty();
        set(row, alone ? "true" : flag.value, "--" + flag.name);
      }
    }
  }

  result<loaded_settings> finish() {
    if (const auto applied = apply_mode_defaults(out_); !applied) return applied.error();
    resolve_automatic_settings(out_, detect_resources(), read_volume_bytes(out_.values.data));
    ignore_ambiguous_audit_keep();
    // Some clouds label zones in upper case, and nodes accept only lower case from each other.
    if (in_cluster(out_.values)) out_.values.zone = lower_case(out_.values.zone);
    for (const auto& wrong : check(out_.values)) {
      // What could not be read has its shipped value, and is no reason to complain of another.
      if (std::ranges::any_of(wrong.keys, [&](auto key) { return unread_.contains(key); })) continue;
      const auto key = wrong.keys.front();
      const auto& source = out_.sources[index_of(key)];
      const bool by_flag = source.starts_with("--") || source == "default";
      mistakes_.push_back(fmt::format("{}{}{}: {}", by_flag ? "" : source, by_flag ? "" : ": ", key, wrong.text));
    }
    if (mistakes_.empty()) return std::move(out_);
    std::ranges::stable_sort(mistakes_, {}, [this](const std::string& one) { return line_of(one); });
    if (mistakes_.size() == 1) return invalid(mistakes_.front());
    std::string all = fmt::format("{} configuration errors", mistakes_.size());
    for (const auto& one : mistakes_) all += "\n  " + one;
    return invalid(std::move(all));
  }

 private:
  /// Of the file; what is wrong elsewhere comes after it.
  [[nodiscard]] std::uint64_t line_of(std::string_view mistake) const {
    if (!mistake.starts_with(out_.file + ':')) return std::numeric_limits<std::uint64_t>::max();
    mistake.remove_prefix(out_.file.size() + 1);
    return parse_number(mistake.substr(0, mistake.find(':'))).value_or(0);
  }

  void set(const setting_row& row, const std::string& text, const std::string& where) {
    const auto wrong = set_value(row, out_.values, text);
    out_.sources[index_of(row.key)] = where;
    if (row.key == "log.audit_keep") audit_keep_lacks_unit_ = parse_count(text).has_value();
    if (wrong.empty()) return;
    mistakes_.push_back(fmt::format("{}: {}", where, wrong));
    unread_.insert(row.key);
  }

  /// A small number was probably meant as days, and deleted entries cannot be recovered.
  void ignore_ambiguous_audit_keep() {
    auto& seconds = out_.values.log_audit_keep;
    if (!audit_keep_lacks_unit_ || seconds == 0 || seconds >= 86'400) return;
    out_.warnings.push_back(fmt::format("{0}: log.audit_keep = {1} has no unit, so no audit file is deleted; write "
                                        "{1}d for days, or {1}s for seconds",
                                        out_.source_of("log.audit_keep"), seconds));
    seconds = 0;
  }

  void read_line(const setting_row& row, const std::string& raw, const std::string& where) {
    namespace fs = std::filesystem;
    const auto value = setting_value(raw, hash_in(row));
    std::string wrong = value ? std::string{} : value.error().context;
    std::error_code unseen;
    // Names on the disk are bytes, so one that is there is meant.
    if (value && !utf8_is_valid(*value) && !fs::exists(*value, unseen)) wrong = "invalid UTF-8; save the file as UTF-8";
    // Quotes and what stood behind a # were read otherwise once. A node that now looked elsewhere would begin empty.
    const auto before = released_value(raw);
    const auto has_store = [&](const std::string& directory) { return fs::exists(directory + "/rocks", unseen); };
    if (value && row.key == "data" && *value != before && !before.empty() && has_store(before) && !has_store(*value))
      wrong = fmt::format("earlier versions read this as the directory {}, which contains a node's data, but it now "
                          "means {}. Specify the directory that contains the data, or rename it",
                          before, *value);
    if (wrong.empty()) return set(row, *value, where);
    mistakes_.push_back(fmt::format("{}: {}: {}", where, row.key, wrong));
    unread_.insert(row.key);
  }

  loaded_settings out_;
  std::vector<std::string> mistakes_;
  std::set<std::string_view> unread_; ///< keys whose value could not be read
  bool audit_keep_lacks_unit_ = false;
};

} // namespace

const std::string& loaded_settings::source_of(std::string_view key) const { return sources[index_of(key)]; }

result<loaded_settings> load_settings(const std::vector<std::string>& arguments,
                                      const std::vector<std::string>& environment) {
  std::map<std::string, std::string> variables;
  for (const auto& line : environment) {
    if (const auto at = line.find('='); at != std::string::npos) variables[line.substr(0, at)] = line.substr(at + 1);
  }
  const auto flags = parse_flags(arguments);
  if (!flags) return flags.error();
  std::string file;
  // Beside --dev, the variable usually describes a real node on the same machine.
  const bool has_dev_flag = std::ranges::any_of(*flags, [](const flag_value& flag) {
    return flag.name == "dev" && flag.value != "0" && lower_case(flag.value) != "false";
  });
  if (const auto named = variables.find("BURROW_CONFIG"); named != variables.end() && !has_dev_flag)
    file = named->second;
  for (const auto& flag : *flags)
    if (flag.name == "config") file = flag.value;
  settings_reader reader;
  if (!file.empty()) reader.read_file(file);
  reader.read_environment(variables);
  reader.read_flags(*flags);
  return reader.finish();
}

std::vector<std::string> process_environment() {
  std::vector<std::string> out;
  for (char** line = environ; line && *line; ++line) {
    if (std::string_view(*line).starts_with("BURROW_")) out.emplace_back(*line);
  }
  return out;
}

} // namespace burrow
