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

// files returns the two units. The service has the sandbox of its server, without capabilities.
func (j backupJob) files() []file {
	sandbox := capability.ReplaceAllString(sandboxLines.FindString(j.server.content), "")
	fill := strings.NewReplacer("@SERVER@", j.server.name, "@WHAT@", j.what, "@COMMAND@", j.command, "@DIR@", j.dir(),
		"@OWN_OPTIONS@", strings.ToUpper(j.what)+"_OPTIONS")

	return []file{
		text("lib/systemd/system/"+j.name()+".service", []byte(fill.Replace(backupService)+sandbox)),
		text("lib/systemd/system/"+j.name()+".timer", []byte(fill.Replace(backupTimer))),
	}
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
