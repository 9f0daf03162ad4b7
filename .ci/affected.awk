# Prints the directories of the packages that a change can affect. .ci/quick.sh runs it in the root of the module.
#
# MODULE is the module's path, and CHANGED has one changed file in each line. A line of the input is one of these:
#
#   PACKAGE is .
#   PACKAGE imports PACKAGE    PACKAGE test-imports PACKAGE
#   PACKAGE embeds PATTERN     PACKAGE test-embeds PATTERN
#   PACKAGE test-file NAME
#
# A package is "rebuilt" if its code changes, or the code of a package that it imports. It is "retested" if only its tests see
# the change. That does not spread to its importers. Packages and files are named by paths that begin with "./".

BEGIN {
  count = split(ENVIRON["CHANGED"], files, "\n")
  for (i = 1; i <= count; i++)
    note_change("./" files[i])
}

NF == 0 { next }

{
  package = directory_of($1)
  object = substr($0, length($1 " " $2 " ") + 1)
}

$2 == "is" { packages[package] }
$2 == "imports" { importers[directory_of(object)] = importers[directory_of(object)] " " package }
$2 == "test-imports" { test_imports[package, directory_of(object)] }
$2 == "embeds" && embeds_change(package, object) { edited[package] }
$2 == "test-embeds" && embeds_change(package, object) { retested[package] }
$2 == "test-file" && names_change(package "/" object) { retested[package] }

END {
  for (package in edited)
    rebuild(package)

  for (pair in test_imports) {
    split(pair, ends, SUBSEP)
    if (ends[2] in rebuilt)
      retested[ends[1]]
  }

  for (package in packages)
    if (libraries_changed || (package in rebuilt) || (package in retested))
      print package
}

# directory_of returns the directory of a package of this module, and other import paths as they are.
function directory_of(path) {
  if (index(path "/", ENVIRON["MODULE"] "/") != 1)
    return path
  return "." substr(path, length(ENVIRON["MODULE"]) + 1)
}

# note_change records what the path of a changed file tells. The file may be deleted, and its package with it.
function note_change(file,    directory, name, owner) {
  changed[file]
  match(file, "/[^/]*$")
  directory = substr(file, 1, RSTART - 1)
  name = substr(file, RSTART + 1)

  if (file == "./go.mod" || file == "./go.sum") {
    libraries_changed = 1
  } else if (match(file, "/testdata/[^/]+")) {
    owner = substr(file, 1, RSTART - 1)
    retested[owner]
    mentions[substr(file, RSTART, RLENGTH)] # as in "../testdata/histories/*.json"
  } else if (name ~ /_test\.go$/) {
    retested[directory]
  } else if (name ~ /\.go$/) {
    edited[directory]
  } else if (name ~ /\./) {
    mentions["/" name "\""] # as in "../FORMAT.md"
    mentions["\"" name "\""]
  }
}

# embeds_change reports whether a pattern of go:embed matches a changed file, or a directory above one.
function embeds_change(package, pattern,    file) {
  sub(/^all:/, "", pattern)
  pattern = package "/" pattern
  gsub(/\./, "[.]", pattern)
  gsub(/\*/, "[^/]*", pattern)
  gsub(/\?/, "[^/]", pattern)

  for (file in changed)
    if (file ~ ("^" pattern "(/|$)"))
      return 1
  return 0
}

# names_change reports whether a test's source has the name of a changed file, which it then probably reads.
function names_change(source,    line, mention, found) {
  while (!found && (getline line < source) > 0)
    for (mention in mentions)
      if (index(line, mention))
        found = 1

  close(source)
  return found
}

# rebuild marks a package, and all packages that import it directly or through others.
function rebuild(package,    list, count, i) {
  if (package in rebuilt)
    return
  rebuilt[package]

  count = split(importers[package], list, " ")
  for (i = 1; i <= count; i++)
    rebuild(list[i])
}
