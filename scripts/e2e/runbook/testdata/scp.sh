#!/bin/bash
# scp [-r] FILE... root@NAME.fr.example:PATH. Like the real scp, cp keeps the owner and the mode of a file that it overwrites.
set -euo pipefail
target=${*: -1}
login=${target%%:*}
path=${target#*:}

# shellcheck disable=SC2029 # the path is meant to expand here
exec ssh "$login" env --chdir "$PWD" cp "${@:1:$#-1}" "$(ssh "$login" realpath "${path:-.}")"
