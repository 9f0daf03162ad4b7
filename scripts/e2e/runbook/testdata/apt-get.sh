#!/bin/bash
# apt-get install -y FILE. In this suite, a package is only the program.
set -euo pipefail
[[ "$1 $2" == 'install -y' ]]
install "$3" "$SERVER/bin/dcann"
