// bin/burrow of the archive and of the wheel, which starts Burrow with their libraries.
//
// The commands that `burrow work` starts must get the user's environment unchanged. That rules out LD_LIBRARY_PATH, and
// also a script, because a shell adds variables and drops those with names such as `spring.profiles.active`.
#define _GNU_SOURCE
#include <err.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/auxv.h>
#include <unistd.h>

enum { cannot_start = 127 }; // as in a shell

static char* path_in(const char* directory, const char* name) {
  char* path = NULL;
  if (asprintf(&path, "%s/%s", directory, name) < 0) err(cannot_start, "cannot start");
  return path;
}

// pip installs this file into a prefix whose lib/ other programs search, so the wheel has a private directory.
static const char* home_below(const char* prefix) {
  const char* const private_home = path_in(prefix, "libexec/burrow-queue-server");
  return access(path_in(private_home, "lib/burrow"), F_OK) == 0 ? private_home : prefix;
}

int main(int argc, char** argv) {
  char* const self = realpath((const char*)getauxval(AT_EXECFN), NULL);
  if (self == NULL) err(cannot_start, "cannot find its own directory");
  const char* const home = home_below(dirname(dirname(self)));

  char** const command = calloc((size_t)argc + 5, sizeof *command);
  if (command == NULL) err(cannot_start, "cannot start");
  // lib/burrow is the loader, whose file name becomes the name of the process. It expands $ORIGIN itself, so the path
  // may contain its separator, the colon.
  command[0] = path_in(home, "lib/burrow");
  command[1] = "--library-path";
  command[2] = "$ORIGIN/../lib";
  command[3] = path_in(home, "libexec/burrow");
  for (int i = 1; i < argc; ++i) command[3 + i] = argv[i];
  execv(command[0], command);
  err(cannot_start, "cannot run %s", command[0]);
}
