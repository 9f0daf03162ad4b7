#!/bin/sh
# dcann for a machine that also runs applications. Their commands go to the whole program, and all others to the registry's.
dir=$(dirname "$(realpath "$0")")
case "$1 $2" in
"gate "* | "connector "* | "wallet "* | "vault "* | "grant "* | "request "* | "fetch "* | "receipts "* | "strand move")
  exec "$dir/whole/dcann" "$@"
  ;;
esac
exec "$dir/registry/dcann" "$@"
