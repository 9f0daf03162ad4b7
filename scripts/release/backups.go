package main

import (
	"regexp"
	"strings"
)

// backupJob describes the systemd timers and services for one server's backups and test restores.
type backupJob struct {
	server unit
	what   string
	words  string // the subcommand before "backup" or "restore", such as "gate "
	config string

	// increment is the kind of incremental backup, "changes" or "journal". An extra timer makes such a backup each minute. The
	// value is also the name of the timer and of the backup flag. It is empty if there is no such timer.
	increment string
}

// backupOf returns a server's backup job, and false if that kind of server has no backups.
func backupOf(server unit) (backupJob, bool) {
	switch server.name {
	case "dcann":
		return backupJob{server, "registry", "", "node.yaml", "changes"}, true
	case "dcann-gate":
		return backupJob{server, "gate", "gate ", "gate.yaml", "journal"}, true
	case "dcann-connector":
		return backupJob{server, "connector", "connector ", "connector.yaml", ""}, true
	}
	return backupJob{}, false
}

func (j backupJob) dir() string { return "/var/backups/" + j.server.name }

var (
	sandboxLines = regexp.MustCompile(`(?m)^ProtectHome=.*\n(.+\n)+`) // matches up to the end of the section
	capability   = regexp.MustCompile(`CAP_\w+`)
)

// backupTimer is a timer, and the service that it starts.
type backupTimer struct {
	name           string
	subject        string // what the service backs up
	flags          string
	timer, service string // unit file templates
}

func (j backupJob) timers() []backupTimer {
	all := []backupTimer{
		{name: j.server.name + "-backup", subject: j.what, flags: "--keep 7 --retry 5m", timer: nightlyTimer, service: backupService},
		{name: j.server.name + "-rehearsal", subject: j.what, timer: weeklyTimer, service: j.testRestoreService()},
	}
	if j.increment == "" {
		return all
	}

	return append(all, backupTimer{
		name:    j.server.name + "-" + j.increment,
		subject: j.what + "'s " + j.increment,
		flags:   "--" + j.increment + " --retry 30s",
		timer:   minuteTimer,
		service: backupService,
	})
}

// testRestoreService returns the unit template for the test restore. A registry's test restore also needs a trust file.
func (j backupJob) testRestoreService() string {
	var trust string
	if j.what == "registry" {
		trust = "Environment=DCANN_TRUST=/etc/@NAME@/trust.txt\n"
	}
	return strings.Replace(testRestoreService, "@TRUST@", trust, 1)
}

// unitNames returns the names of the job's units, each timer before its service.
func (j backupJob) unitNames() (names []string) {
	for _, t := range j.timers() {
		names = append(names, t.name+".timer", t.name+".service")
	}
	return names
}

// files returns the job's unit files. Each service has the same sandbox settings as its server, but no capabilities.
func (j backupJob) files() (units []file) {
	sandbox := capability.ReplaceAllString(sandboxLines.FindString(j.server.content), "")

	for _, t := range j.timers() {
		fill := strings.NewReplacer("@SERVER@", j.server.name, "@WORDS@", j.words, "@CONFIG@", j.config, "@DIR@", j.dir(),
			"@OWN_OPTIONS@", strings.ToUpper(j.what)+"_OPTIONS", "@NAME@", t.name, "@SUBJECT@", t.subject, "@FLAGS@", t.flags)
		units = append(units,
			text("lib/systemd/system/"+t.name+".service", []byte(fill.Replace(t.service)+sandbox)),
			text("lib/systemd/system/"+t.name+".timer", []byte(fill.Replace(t.timer))))
	}
	return units
}

const backupService = `# Runs once, when its timer starts it: see /usr/share/doc/dcann/docs/reference/units.md. An upgrade replaces this file.
[Unit]
Description=DCANN, backup of the @SUBJECT@
# It does not start a server that the operator has stopped.
After=@SERVER@.service network-online.target
# The setting backup-dir can name a bucket.
Wants=network-online.target
RequiresMountsFor=@DIR@

[Service]
Type=oneshot
User=@SERVER@
# The file can set these variables to further flags. They override the flags before them.
Environment=OPTIONS= @OWN_OPTIONS@=
EnvironmentFile=-/etc/dcann/backup.env
ExecStart=/usr/bin/dcann @WORDS@backup --config /etc/dcann/@CONFIG@ --default-dir @DIR@ @FLAGS@ $OPTIONS $@OWN_OPTIONS@
# A core dump would hold data that is not encrypted.
LimitCORE=0
UMask=0077

ProtectSystem=strict
# A backup-dir outside this directory needs a drop-in with its own ReadWritePaths.
ReadWritePaths=@DIR@
`

const minuteTimer = `# To switch it on: systemctl enable --now @NAME@.timer. An upgrade replaces this file.
# Also switch on @SERVER@-backup.timer: a restore needs a full backup, and old files expire only after one.
[Unit]
Description=DCANN, backup of the @SUBJECT@ each minute

[Timer]
# Not by the calendar, so that a clock that is set back stops nothing.
OnActiveSec=1min
OnUnitActiveSec=1min
AccuracySec=1s

[Install]
WantedBy=timers.target
`

const nightlyTimer = `# To switch it on: systemctl enable --now @NAME@.timer. An upgrade replaces this file.
[Unit]
Description=DCANN, nightly backup of the @SUBJECT@

[Timer]
OnCalendar=*-*-* 04:00
# So that the servers of a cluster do not all read their disks at once.
RandomizedDelaySec=1h
# Catches up after the machine was off.
Persistent=true

[Install]
WantedBy=timers.target
`

const testRestoreService = `# Runs once, when its timer starts it: see /usr/share/doc/dcann/docs/reference/units.md. An upgrade replaces this file.
[Unit]
Description=DCANN, test restore of the @SUBJECT@
After=network-online.target
Wants=network-online.target
# Its key opens all backups, so it must not be on a server.
AssertPathExists=!/etc/dcann/node.yaml
AssertPathExists=!/etc/dcann/gate.yaml
AssertPathExists=!/etc/dcann/connector.yaml

[Service]
Type=oneshot
User=@SERVER@
# A drop-in can set this variable to further flags. They override the flags before them.
Environment=OPTIONS=
@TRUST@ExecStart=/usr/bin/dcann @WORDS@restore --config /etc/@NAME@/backups.yaml --identity /etc/@NAME@/key.txt \
  --rehearse /var/tmp/rehearsal --unattended --metrics-file /var/lib/@NAME@/rehearsal.prom $OPTIONS
# A core dump would hold data that is not encrypted.
LimitCORE=0
UMask=0077

# Its /var/tmp is private, so systemd removes the copy even if the test restore is killed.
ProtectSystem=strict
StateDirectory=@NAME@
`

const weeklyTimer = `# To switch it on: systemctl enable --now @NAME@.timer. An upgrade replaces this file.
[Unit]
Description=DCANN, weekly test restore of the @SUBJECT@

[Timer]
OnCalendar=Tue 07:00
RandomizedDelaySec=1h
# Catches up after the machine was off.
Persistent=true

[Install]
WantedBy=timers.target
`
