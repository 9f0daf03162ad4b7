#!/bin/sh
# A systemd generator (systemd.generator(7)) for machines whose servers still share the user dcann. Each unit in the list
# below gets a drop-in that keeps this user, and hides what belongs to the other servers.
set -euf
list=/etc/dcann/shared-user
[ -s $list ] || exit 0
export LC_ALL=C PATH=/usr/bin:/bin
output=$1

# own_files UNIT prints the operator's files for a unit.
own_files() {
  find -L "/etc/systemd/system/$1.service" "/etc/systemd/system/$1.service.d" -type f 2>/dev/null | sort
}

unit_files() {
  [ -e "/etc/systemd/system/$1.service" ] || echo "/usr/lib/systemd/system/$1.service"
  own_files "$1"
}

# paths_in reads names of files, and prints the paths that those files name. A word can be a secret, so only a word
# that names a file becomes the argument of a program. /var may not be mounted yet.
paths_in() {
  while read -r file; do
    case $file in /usr/bin/* | /bin/* | *.pem | *.key | *.crt) continue ;; esac
    [ -f "$file" ] || continue
    head -c 65536 "$file" | sed -E '/^InaccessiblePaths=/d; s/(^|\s)#.*//; s/^\s*[a-z-]+:\s//; s,=-/,=/,' |
      tr -cs 'A-Za-z0-9._/@+~-' '\n' | while read -r word; do
      case $word in
        /*) printf '%s\n' "$word" ;;
        ?*) [ ! -e "${file%/*}/$word" ] || realpath -s "${file%/*}/$word" ;;
      esac
    done
  done | sort -u | while read -r path; do
    printf '%s\n' "$path"
    [ ! -e "$path" ] || realpath "$path"
  done
}

# used_by UNIT prints what a unit names. A unit can name an .env file, which names a YAML file, which names a key.
used_by() {
  first=$(unit_files "$1" | paths_in)
  second=$(printf '%s\n' "$first" | paths_in)
  printf '%s\n' "$first" "$second"
  [ -z "$second" ] || printf '%s\n' "$second" | paths_in
}

# private_paths prints all servers' data directories, and the files of theirs that not every user may read.
private_paths() {
  for unit in $units; do unit_files "$unit"; done | xargs -r -d '\n' sed -n 's/^ReadWritePaths=//p' | tr -d '"' |
    awk '{ for (i = 1; i <= NF; i++) if (i == 1 || $i ~ /dcann/) print $i }' # others may be the system's, such as /run
  printf '%s\n' "$used" | while read -r _ path; do [ ! -f "$path" ] || printf '%s\n' "$path"; done |
    sort -u | xargs -r -I PATH find PATH -type f ! -perm -o=r
  find /etc/dcann/ -type f ! -perm -o=r
}

# without USED reads paths, and prints those that are not in USED, above one in it, or in a server's directory in it.
without() {
  USED=$1 awk 'BEGIN { split(ENVIRON["USED"], used, "\n") }
    { for (i in used) if (index(used[i] "/", $0 "/") == 1 || split(used[i], parts, "/") > 3 && index($0, used[i] "/") == 1) next
      print }'
}

units=$(find /usr/lib/systemd/system /etc/systemd/system -maxdepth 1 -name 'dcann*.service' -printf '%f\n' |
  sed 's/\.service$//' | sort -u)
used=$(for unit in $units; do used_by "$unit" | sed "/./!d; s|^|$unit |"; done)
private=$(private_paths | grep -xE '/[A-Za-z0-9._/@+~-]+' | sort -u)

# keep_user UNIT GROUP writes the drop-in of a unit.
keep_user() {
  unit=$1
  settings=$(own_files "$unit" | xargs -r -d '\n' grep -hE '^(User|Group)=' || true)
  user=$(echo "$settings" | sed -n 's/^User=//p' | tail -n 1)
  [ -n "$user" ] || [ -e "/etc/systemd/system/$unit.service" ] || user=dcann
  [ "$user" = dcann ] || return 0 # the operator has chosen another
  mkdir -p "$output/$unit.service.d"
  {
    printf '%s\n' "# $list names $2: see /usr/share/doc/dcann/docs/reference/older-releases.md" '[Service]' User=dcann
    # A process with the same user and group could open the hidden files through /proc/PID/root of another server.
    case $settings in *Group=*) ;; *) printf '%s\n' "Group=$2" SupplementaryGroups=dcann ;; esac
    echo "$private" | without "$(printf '%s\n' "$used" | sed -n "s/^$unit //p")" | sed 's/^/InaccessiblePaths=-/'
  } >"$output/$unit.service.d/00-shared-user.conf"
}

grep -oE '^dcann[a-z-]*' $list | while read -r server; do
  keep_user "$server" "$server"
  # The package's backup needs the user of its server. An operator's own unit of that name stays as it is.
  for job in "$server-backup" "$server-changes" "$server-journal"; do
    if [ -e "/usr/lib/systemd/system/$job.service" ] && [ ! -e "/etc/systemd/system/$job.service" ]; then
      keep_user "$job" "$server"
    fi
  done
done
