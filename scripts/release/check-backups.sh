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

# run_now UNIT runs a service now, however many runs came just before.
run_now() {
  systemctl reset-failed "$1.service" 2>/dev/null || true # the unit may not be loaded
  systemctl start "$1.service"
}

# back_up SERVER
back_up() { run_now "$1-backup"; }

newest_backup() { find "/var/backups/$1" -name '*.backup.age' | sort | tail -n 1 | grep .; }

# metric SERVER NAME
metric() { curl -sSf --unix-socket "/var/lib/$1/admin.sock" http://localhost/metrics | sed -n "s/^$2 //p"; }

last_good_backup() { metric "$1" dcann_backup_last_success_timestamp_seconds; }

last_end() { systemctl show --value -p ExecMainExitTimestampMonotonic "$1.service"; }
ran_after() { [ "$(last_end "$1")" -gt "$2" ]; }

# check_increment SERVER changes|journal runs the service of an active timer, and looks for its files and its metric.
check_increment() {
  systemctl is-active --quiet "$1-$2.timer"
  run_now "$1-$2"
  [ "$(stat -c '%U %a' "/var/backups/$1"/*"$2"*.age | sort -u)" = "$1 600" ]
  [[ $(metric "$1" "dcann_backup_$2_last_success_timestamp_seconds") = [1-9]* ]]
}

# check_minute_timer SERVER changes|journal lets that timer fire twice, with a shorter period, and leaves it stopped.
check_minute_timer() {
  local unit=$1-$2
  local dropin=/run/systemd/system/$unit.timer.d
  mkdir -p "$dropin"
  sed -n '/^\[Timer]/p; s/=1min$/=3s/p' "/usr/lib/systemd/system/$unit.timer" >"$dropin/test.conf"
  systemctl daemon-reload
  systemctl restart "$unit.timer"

  for _ in 1 2; do
    eventually ran_after "$unit" "$(last_end "$unit")"
  done
  rm -r "$dropin"
  systemctl daemon-reload

  check_increment "$1" "$2"
  systemctl stop "$unit.timer"
}

# fails_with TEXT COMMAND...
fails_with() {
  if "${@:2}" >/run/printed 2>&1; then return 1; fi
  grep -q -- "$1" /run/printed
}

# check_retention SERVER needs the settings of docs/reference/units.md.
check_retention() {
  local newest day
  newest=$(newest_backup "$1")
  for day in {11..25}; do cp -p "$newest" "$(sed -E "s/-[0-9]{8}T/-202001${day}T/" <<<"$newest")"; done

  back_up "$1"
  [ "$(find "/var/backups/$1" -name '*.backup.age' | wc -l)" = 14 ]
  [ -e "$newest" ]
  [ "$(stat -c '%U %a' "$(newest_backup "$1")")" = "$1 600" ]
}

# check_full_disk SERVER puts the backups on a full disk. One run stops at --min-free, and one at the disk's own error.
# A lower --keep then makes room.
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

  sed -i.saved 's/--keep 14/--keep 14 --min-free 0/' /etc/dcann/backup.env
  fails_with failed back_up "$1"
  eventually journalctl -t dcann --grep "cannot write the backup: write $dir/.*: no space left on device"
  [ "$(sha256sum "$dir"/*)" = "$files" ]
  [ "$(last_good_backup "$1")" = "$time" ]

  sed -i 's/--keep 14/--keep 1/' /etc/dcann/backup.env
  back_up "$1"
  mv /etc/dcann/backup.env{.saved,}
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

run_all_backups() {
  local unit
  for unit in dcann{,-gate,-connector}-backup dcann-changes dcann-gate-journal; do run_now "$unit"; done
}

# edit_settings SED-ARGUMENT... changes the settings of all three servers, until undo_settings.
edit_settings() { sed -i.saved "$@" /etc/dcann/{node,gate,connector}.yaml; }

undo_settings() {
  local file
  for file in /etc/dcann/*.saved; do mv "$file" "${file%.saved}"; done
}

# check_other_directory shows that the sandbox refuses another directory, until the drop-ins of docs/reference/units.md allow it.
check_other_directory() {
  edit_settings 's,/var/backups/dcann$,/srv/backups,'
  install -d -o dcann /srv/backups
  fails_with failed back_up dcann
  eventually journalctl -t dcann --grep '/srv/backups.*read-only file system'

  block Backups 2
  back_up dcann
  run_now dcann-changes
  ls /srv/backups/*.{backup,changes}.age >/dev/null

  rm -r /etc/systemd/system/dcann-{backup,changes}.service.d
  systemctl daemon-reload
  undo_settings
}

# check_bucket lets all services write to MinIO from their sandboxes, and rehearses each server's restore from there.
check_bucket() {
  local endpoint=http://127.0.0.1:9000 password=only-for-this-test minio local_files
  echo '-- a bucket'
  MINIO_ROOT_USER=backups MINIO_ROOT_PASSWORD=$password MINIO_BROWSER=off MINIO_UPDATE=off \
    minio server --quiet --address "${endpoint#*//}" /srv/objects >/run/minio.log 2>&1 &
  minio=$!
  eventually curl -sSf -X PUT --aws-sigv4 aws:amz:us-east-1:s3 --user backups:$password $endpoint/backups

  printf '%s\n' '[default]' 'aws_access_key_id = backups' "aws_secret_access_key = $password" >/etc/dcann/backup-credentials
  edit_settings "s,^backup-dir: /var/\(.*\),backup-dir: s3://\1\nbackup-endpoint: $endpoint\nbackup-credentials: backup-credentials,"
  local_files=$(ls -R /var/backups/dcann*)
  run_all_backups
  [ "$(ls -R /var/backups/dcann*)" = "$local_files" ]

  {
    dcann restore --config /etc/dcann/node.yaml --identity /root/backup-key.txt --rehearse /srv/node
    dcann gate restore --config /etc/dcann/gate.yaml --identity /root/backup-key.txt --rehearse /srv/gate
    dcann connector restore --config /etc/dcann/connector.yaml --identity /root/backup-key.txt --rehearse /srv/connector
  } >/run/printed 2>&1
  [ "$(grep -c 'backup: s3://backups/dcann' /run/printed)" = 3 ]

  undo_settings
  kill $minio
  wait $minio
}

# check_rehearsals types the page's steps for the registry, repeats them for the other servers, and runs each service in its sandbox.
check_rehearsals() {
  local server settings
  block 'Weekly rehearsals'
  edit_settings "s/^backup-recipients: .*/backup-recipients: [$(age-keygen -y /root/backup-key.txt), $(age-keygen -y /etc/dcann-rehearsal/key.txt)]/"
  run_all_backups
  cp /etc/dcann/trust.txt /etc/dcann-rehearsal/

  for settings in dcann-gate:gate dcann-connector:connector dcann:node; do
    server=${settings%:*}
    [ "$server" = dcann ] || cp -r /etc/dcann-rehearsal "/etc/$server-rehearsal"
    grep ^backup- "/etc/dcann/${settings#*:}.yaml" >"/etc/$server-rehearsal/backups.yaml"
    if [ "$server" = dcann-gate ]; then
      # The page's separate machine does not have the gate's data directory.
      grep -E '^(data|bucket|upstream):' /etc/dcann/gate.yaml | sed 's,^data: .*,data: /var/lib/absent,' >>"/etc/$server-rehearsal/backups.yaml"
    fi
    chown -R "$server" "/etc/$server-rehearsal"
    fails_with Assertion run_now "$server-rehearsal"

    mkdir -p "/run/systemd/system/$server-rehearsal.service.d"
    printf '%s\n' '[Unit]' AssertPathExists= >"/run/systemd/system/$server-rehearsal.service.d/test.conf"
    systemctl daemon-reload
    run_now "$server-rehearsal"
    runuser -u nobody -- grep -q '^dcann_rehearsal_success.* 1$' "/var/lib/$server-rehearsal/rehearsal.prom"
  done

  mkdir -p /var/lib/prometheus/node-exporter
  block 'Weekly rehearsals' 2
  systemctl is-active --quiet dcann-rehearsal.timer
  grep -q 'server="registry"} 1$' /var/lib/prometheus/node-exporter/dcann-rehearsal.prom
  undo_settings
}
