// Settings files as people write and save them.
#include "actors/common/text_file.hpp"
#include "node/base/settings/settings.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include <cstdio>
#include <filesystem>
#include <fstream>
#include <string>

using namespace burrow;

namespace {

const std::string path = "settings_file_test.conf";

result<loaded_settings> load_file(const std::string& bytes, const std::vector<std::string>& flags = {}) {
  std::ofstream(path, std::ios::binary) << bytes;
  auto arguments = flags;
  arguments.insert(arguments.end(), {"--config", path});
  auto out = load_settings(arguments, {});
  std::remove(path.c_str());
  return out;
}

std::string refusal_of_file(const std::string& bytes) {
  const auto loaded = load_file(bytes);
  return loaded ? std::string{} : loaded.error().context;
}

std::string utf16(std::string_view ascii, bool big_endian) {
  std::string out;
  for (const char c : ascii) out += big_endian ? std::string{'\0', c} : std::string{c, '\0'};
  return out;
}

std::string replaced(std::string text, std::string_view what, std::string_view by) {
  for (auto at = text.find(what); at != std::string::npos; at = text.find(what, at + by.size()))
    text.replace(at, what.size(), by);
  return text;
}

const std::string clean = "# all of it\nnode = n7\ndata = /srv/one disk\n\n[limits]\nmax_body = 2 MiB\nwaiters = 50\n"
                          "[log]\nlevel = warn\naccess = true\n";

void reads_like_clean(const char* what, const std::string& bytes) {
  CAPTURE(what);
  const auto loaded = load_file(bytes);
  REQUIRE_MESSAGE(loaded, loaded.error().context);
  const auto& s = loaded->values;
  CHECK(s.node == "n7");
  CHECK(s.data == "/srv/one disk");
  CHECK(s.max_body == 2 * limits::mib);
  CHECK(s.waiters == 50);
  CHECK(s.log_level == "warn");
  CHECK(s.log_access);
}

} // namespace

TEST_CASE("a settings file is read however it was saved") {
  reads_like_clean("as it is", clean);
  reads_like_clean("a byte-order mark", "\xEF\xBB\xBF" + clean);
  reads_like_clean("UTF-16", "\xFF\xFE" + utf16(clean, false));
  reads_like_clean("UTF-16, the other way round", "\xFE\xFF" + utf16(clean, true));
  CHECK(refusal_of_file(utf16(clean, false)).find("save it as UTF-8") != std::string::npos);
  reads_like_clean("Windows line ends", replaced(clean, "\n", "\r\n"));
  reads_like_clean("old Mac line ends", replaced(clean, "\n", "\r"));
  reads_like_clean("no end of the last line", clean.substr(0, clean.size() - 1));
  reads_like_clean("spaces and tabs", replaced(replaced(clean, "\n", " \t \n"), "node", "\t node"));
  reads_like_clean("no-break spaces", replaced(clean, " ", "\u00A0"));
  reads_like_clean("characters without width", replaced(clean, " = ", " = \u200B"));
  reads_like_clean("capitals", "NODE = n7\nData = /srv/one disk\n[LIMITS]\nMax_Body = 2 MiB\nWAITERS = 50\n[Log]\n"
                               "Level = WARN\nAccess = True\n");
  reads_like_clean("a comment behind a value", replaced(clean, "\n", " # so it is\n"));
  reads_like_clean("comments as Windows has them", "; all of it\n" + clean);
  for (const auto& [opens, closes] : {std::pair{"\"", "\""}, {"'", "'"}, {"\u201C", "\u201D"}, {"\u201E", "\u201C"}})
    reads_like_clean("quotes", fmt::format("node = {0}n7{1}\ndata = {0}/srv/one disk{1} # it\n[limits]\n"
                                           "max_body = {0}2 MiB{1}\nwaiters={0}50{1}\n[log]\nlevel = {0}warn{1}\n"
                                           "access = {0}true{1}\n",
                                           opens, closes));
}

TEST_CASE("a # in a value is kept, or refused where nobody can tell") {
  const auto value = [](const std::string& line) {
    const auto loaded = load_file(line + "\n");
    REQUIRE_MESSAGE(loaded, loaded.error().context);
    return loaded->values;
  };
  CHECK(value("data = /srv/a#b").data == "/srv/a#b");
  CHECK(value("data = /srv/a # b").data == "/srv/a");
  CHECK(value("data = \"/srv/a #b\" # c").data == "/srv/a #b");
  CHECK(value("accept_loss = disk #3 failed # twice").accept_loss == "disk #3 failed # twice");
  CHECK(value("drain = 5# seconds").drain == 5);
  CHECK(value("http = 127.0.0.1:1 #old").http == "127.0.0.1:1");
  CHECK(refusal_of_file("zone = rack #3\n").find(path + ":1: zone: \"#3\" could be a comment") != std::string::npos);
  CHECK(refusal_of_file("node = \"n1\n").find("missing closing quote") != std::string::npos);
}

TEST_CASE("a name that includes its section can follow any section") {
  const auto loaded = load_file("[keystone]\ncache = 7\nproxy.trusted = 10.0.0.1\nkeystone.stale = 9\nec2 = true\n");
  REQUIRE_MESSAGE(loaded, loaded.error().context);
  CHECK(loaded->values.proxy_trusted == "10.0.0.1");
  CHECK(loaded->values.keystone_stale == 9);
  CHECK(loaded->values.keystone_ec2);
  CHECK(refusal_of_file("[log]\nproxy.trustde = x\n").find("did you mean proxy.trusted?") != std::string::npos);
}

TEST_CASE("all mistakes are told at once, each with its line, in the order of the file") {
  const auto text = refusal_of_file("node = a b\nzone\n[limits]\nwaitres = 3\nmax_body = 17 MiB\n[disk]\nlow = much\n"
                                    "stop = 1000 GiB\n[x] y\n");
  std::size_t at = 0;
  for (const auto* part :
       {"6 configuration errors", ":1: node: ", ":2: expected NAME = VALUE", ":4: unknown setting limits.waitres",
        ":5: limits.max_body must be", ":7: disk.low must be", ":9: a section header must be"}) {
    const auto found = text.find(part, at);
    CHECK_MESSAGE(found != std::string::npos, part, " behind the others in ", text);
    at = found == std::string::npos ? at : found;
  }
  // What could not be read is no reason to complain of another.
  CHECK(text.find("disk.stop") == std::string::npos);
  CHECK(refusal_of_file("[disk]\nstop = 3 GiB\nlow = 2 GiB\n").find(path + ":2: disk.stop: ") != std::string::npos);
}

TEST_CASE("a setting that is given twice has its last value, and is told") {
  const auto loaded = load_file("node = n1\n[limits]\nwaiters = 5\n[log]\nlevel = warn\n[limits]\nWaiters = 7\n",
                                {"--zone", "a", "--node", "n2", "--zone=b"});
  REQUIRE_MESSAGE(loaded, loaded.error().context);
  CHECK(loaded->values.waiters == 7);
  CHECK(loaded->values.zone == "b");
  // A flag that goes before the file is no mistake.
  CHECK(loaded->warnings ==
        std::vector<std::string>{path + ":7: limits.waiters is already set on line 3; the last value is used",
                                 "--zone is given twice; the last value is used"});
  CHECK(load_file(clean)->warnings.empty());
}

TEST_CASE("text that is not UTF-8 is refused, unless it names what is there") {
  CHECK(refusal_of_file("data = /srv/b\xFC"
                        "cher\n")
            .find("invalid UTF-8") != std::string::npos);
  const std::string name = "settings_b\xFC"
                           "cher";
  std::filesystem::create_directory(name);
  CHECK(load_file("data = " + name + "\n"));
  std::filesystem::remove(name);
}

TEST_CASE("a line that named another directory in version 0.1.0 is not taken for a new node") {
  const std::string old = "settings_file_test.data";
  std::filesystem::create_directories(old + "/rocks");
  CHECK(refusal_of_file("data = " + old + "#2\n").find("contains a node's data") != std::string::npos);
  std::filesystem::create_directories(old + "#2/rocks");
  CHECK(load_file("data = " + old + "#2\n"));
  std::filesystem::remove_all(old);
  std::filesystem::remove_all(old + "#2");
}

TEST_CASE("the settings of a start are read back as they were") {
  const auto loaded = load_settings({"--zone", "rack#3", "--http", "127.0.0.1:1,[::1]:1", "--limits-max-body", "3MiB",
                                     "--log-access", "--data", "x", "--accept-loss", "y"},
                                    {});
  REQUIRE(loaded);
  const auto text = settings_text(loaded->values);
  const auto again = load_file(text);
  REQUIRE_MESSAGE(again, again.error().context);
  CHECK(settings_text(again->values) == text);
  CHECK(again->values.zone == "rack#3");
  CHECK(again->values.data == settings{}.data);
  CHECK(again->values.accept_loss.empty());
}
