package main

import (
	"regexp"
	"strings"
)

// backupJob is the timer and the service that back up one server.
type backupJob struct {
	server  unit
	what    string
	command string
}

// backupOf returns the job of a server, if that kind of server has backups.
func backupOf(server unit) (backupJob, bool) {
	switch server.name {
	case "dcann":
		return backupJob{server, "registry", "backup --config /etc/dcann/node.yaml"}, true
	case "dcann-gate":
		return backupJob{server, "gate", "gate backup --config /etc/dcann/gate.yaml"}, true
	case "dcann-connector":
		return backupJob{server, "connector", "connector backup --config /etc/dcann/connector.yaml"}, true
	}
	return backupJob{}, false
}

func (j backupJob) name() string { return j.server.name + "-backup" }
func (j backupJob) dir() string  { return "/var/backups/" + j.server.name }

var (
	sandboxLines = regexp.MustCompile(`(?m)^ProtectHome=.*\n(.+\n)+`) // to the end of the section
	capability   = regexp.MustCompile(`CAP_\w+`)
)

// changesUnit is the name of the timer and the service that back up a registry's changes.
const changesUnit = "dcann-changes"

func (j backupJob) hasChanges() bool { return j.what == "registry" }

// unitNames returns the names of the job's units, each timer before its service.
func (j backupJob) unitNames() []string {
	names := []string{j.name() + ".timer", j.name() + ".service"}
	if j.hasChanges() {
		names = append(names, changesUnit+".timer", changesUnit+".service")
	}
	return names
}

// files returns the units. A service has the sandbox of its server, without capabilities.
func (j backupJob) files() []file {
	sandbox := capability.ReplaceAllString(sandboxLines.FindString(j.server.content), "")
	fill := strings.NewReplacer("@SERVER@", j.server.name, "@WHAT@", j.what, "@COMMAND@", j.command, "@DIR@", j.dir(),
		"@OWN_OPTIONS@", strings.ToUpper(j.what)+"_OPTIONS")

	units := []file{
		text("lib/systemd/system/"+j.name()+".service", []byte(fill.Replace(backupService)+sandbox)),
		text("lib/systemd/system/"+j.name()+".timer", []byte(fill.Replace(backupTimer))),
	}
	if j.hasChanges() {
		ofChanges := strings.NewReplacer("Makes one backup", "Backs up the changes since its last run",
			"backup of the @WHAT@", "backup of the @WHAT@'s changes", "--keep 7 --retry 5m", "--changes --retry 30s")
		units = append(units,
			text("lib/systemd/system/"+changesUnit+".service", []byte(fill.Replace(ofChanges.Replace(backupService))+sandbox)),
			text("lib/systemd/system/"+changesUnit+".timer", []byte(changesTimer)))
	}
	return units
}

const backupService = `# Makes one backup. Its timer starts it: see /usr/share/doc/dcann/docs/installing.md. An upgrade replaces this file.
[Unit]
Description=DCANN, backup of the @WHAT@
# It does not start a server that the operator has stopped.
After=@SERVER@.service
RequiresMountsFor=@DIR@

[Service]
Type=oneshot
User=@SERVER@
# The file can set these variables to further flags. They override the flags before them.
Environment=OPTIONS= @OWN_OPTIONS@=
EnvironmentFile=-/etc/dcann/backup.env
ExecStart=/usr/bin/dcann @COMMAND@ --dir @DIR@ --keep 7 --retry 5m $OPTIONS $@OWN_OPTIONS@
# A core dump would hold data that is not encrypted.
LimitCORE=0
UMask=0077

ProtectSystem=strict
ReadWritePaths=@DIR@
`

const changesTimer = `# To switch it on: systemctl enable --now dcann-changes.timer. An upgrade replaces this file.
# Also switch on dcann-backup.timer: the change files expire only with the backups.
[Unit]
Description=DCANN, backup of the registry's changes each minute

[Timer]
# Not by the calendar, so that a clock that is set back stops nothing.
OnActiveSec=1min
OnUnitActiveSec=1min
AccuracySec=1s

[Install]
WantedBy=timers.target
`

const backupTimer = `# To switch it on: systemctl enable --now @SERVER@-backup.timer. An upgrade replaces this file.
[Unit]
Description=DCANN, nightly backup of the @WHAT@

[Timer]
OnCalendar=*-*-* 04:00
# So that the servers of a cluster do not all read their disks at once.
RandomizedDelaySec=1h
# Catches up after the machine was off.
Persistent=true

[Install]
WantedBy=timers.target
`
