# shellcheck shell=bash
# The checks of backups on a booted machine. check-packages.sh and check-first-day.sh read this file, and define eventually.
# SERVER is the name of a server's unit.

backup_property() { systemctl show --value -p "$2" "$1-backup.service"; }

# backup_ended SERVER TIME reports whether a run has ended after that monotonic time.
backup_ended() {
  [ "$(backup_property "$1" ExecMainExitTimestampMonotonic)" -gt "$2" ] && [ "$(backup_property "$1" ActiveState)" != activating ]
}

# fire_timer SERVER lets a running timer find that it has missed last night, and waits for a good backup. The timer keeps
# its calendar, and loses only its random delay.
fire_timer() {
  local timer=$1-backup.timer before
  systemctl is-enabled --quiet "$timer"
  systemctl is-active --quiet "$timer"
  before=$(backup_property "$1" ExecMainExitTimestampMonotonic)

  systemctl stop "$timer"
  mkdir -p "/run/systemd/system/$timer.d"
  printf '%s\n' '[Timer]' RandomizedDelaySec=0 AccuracySec=1ms >"/run/systemd/system/$timer.d/test.conf"
  systemctl daemon-reload
  touch -d '2 days ago' "/var/lib/systemd/timers/stamp-$timer"
  systemctl start "$timer"

  eventually backup_ended "$1" "$before"
  [ "$(backup_property "$1" Result)" = success ]
}

# back_up SERVER makes a backup now, however many came just before.
back_up() {
  systemctl reset-failed "$1-backup.service" 2>/dev/null || true # the unit may not be loaded
  systemctl start "$1-backup.service"
}

newest_backup() { find "/var/backups/$1" -name '*.backup.age' | sort | tail -n 1 | grep .; }

last_good_backup() {
  curl -sSf --unix-socket "/var/lib/$1/admin.sock" http://localhost/metrics | sed -n 's/^dcann_backup_last_success_timestamp_seconds //p'
}

changes_ended() { systemctl show --value -p ExecMainExitTimestampMonotonic dcann-changes.service; }
changes_ran_after() { [ "$(changes_ended)" -gt "$1" ]; }

# check_changes_timer lets the timer of the changes fire twice, with a shorter period, and leaves it stopped.
check_changes_timer() {
  local dropin=/run/systemd/system/dcann-changes.timer.d
  mkdir -p $dropin
  sed -n '/^\[Timer]/p; s/=1min$/=3s/p' /usr/lib/systemd/system/dcann-changes.timer >$dropin/test.conf
  systemctl daemon-reload
  systemctl restart dcann-changes.timer

  for _ in 1 2; do
    eventually changes_ran_after "$(changes_ended)"
  done
  systemctl stop dcann-changes.timer
  rm -r $dropin
  systemctl daemon-reload

  systemctl start dcann-changes.service
  [ "$(stat -c '%U %a' /var/backups/dcann/changes-*.changes.age | sort -u)" = 'dcann 600' ]
}

# fails_with TEXT COMMAND...
fails_with() {
  if "${@:2}" >/run/printed 2>&1; then return 1; fi
  grep -q -- "$1" /run/printed
}

# check_retention SERVER needs the settings of docs/installing.md.
check_retention() {
  local newest day
  newest=$(newest_backup "$1")
  for day in {11..25}; do cp -p "$newest" "$(sed -E "s/-[0-9]{8}T/-202001${day}T/" <<<"$newest")"; done

  back_up "$1"
  [ "$(find "/var/backups/$1" -type f | wc -l)" = 14 ]
  [ -e "$newest" ]
  [ "$(stat -c '%U %a' "$(newest_backup "$1")")" = "$1 600" ]
}

# check_full_disk SERVER puts the backups on a full disk. One run stops at --min-free, and one at the disk's own error.
check_full_disk() {
  local dir=/var/backups/$1 files time
  cp -a "$dir" /run/backups
  mount -t tmpfs -o size=16m tmpfs "$dir"
  cp -a /run/backups/. "$dir"
  fails_with 'No space left' cp /dev/zero "$dir/filler"
  files=$(sha256sum "$dir"/*)
  time=$(last_good_backup "$1")
  [[ $time = [1-9]* ]]

  fails_with failed back_up "$1"
  eventually journalctl -t dcann --grep "cannot write the backup: the disk of $dir is too full"

  sed -i.saved 's/--keep 14/--keep 1 --min-free 0/' /etc/dcann/backup.env
  fails_with failed back_up "$1"
  eventually journalctl -t dcann --grep "cannot write the backup: write $dir/.*: no space left on device"
  mv /etc/dcann/backup.env{.saved,}

  [ "$(sha256sum "$dir"/*)" = "$files" ]
  [ "$(last_good_backup "$1")" = "$time" ]
  umount "$dir"
  rm -r /run/backups
  back_up "$1"
}

# check_restore SERVER COMMAND... runs a restore command on the newest backup: with a wrong key, on a cut copy, and then properly.
check_restore() {
  local newest restore=(runuser -u "$1" -- "${@:2}" --identity -)
  newest=$(newest_backup "$1")
  age -d -i /root/backup-key.txt "$newest" | dcann backup show - >/run/printed 2>&1

  fails_with 'does not open this backup' "${restore[@]}" "$newest" < <(age-keygen 2>/dev/null)
  head -c -1 "$newest" >/run/cut.age
  fails_with 'damaged or cut off' "${restore[@]}" /run/cut.age </root/backup-key.txt
  "${restore[@]}" "$newest" </root/backup-key.txt >/run/printed 2>&1
}
