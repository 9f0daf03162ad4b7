package process

import (
	"io"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"text/template"
)

// serviceUnit is the template of a unit for another server than a node.
var serviceUnit = template.Must(template.New("unit").Parse(`# A DCANN {{.What}}. Before its first start:
` + UnitSetup + `#   systemctl daemon-reload && systemctl enable --now NAME-OF-THIS-FILE
[Unit]
Description=DCANN, {{.What}}
` + UnitOrder + `
[Service]
Type=exec
User={{.User}}
ExecStart={{.Command}}
Restart=always
RestartSec=10
RestartPreventExitStatus={{.Usage}}
` + UnitLimits))

// WriteServiceUnit writes a unit that runs this program with args, as the user dcann.
func WriteServiceUnit(w io.Writer, what string, n Needs, args ...string) error {
	program, err := os.Executable()
	if err != nil {
		return err
	}
	command := UnitQuote(program)
	for _, arg := range args {
		command += " " + CommandQuote(arg)
	}
	n.User, n.Reads = "dcann", append(n.Reads, program)
	return writeServiceUnit(w, what, command, n)
}

func writeServiceUnit(w io.Writer, what, command string, n Needs) error {
	values := n.Values()
	values["What"], values["Command"] = what, command
	return serviceUnit.Execute(w, values)
}

// UnitSetup has the instructions at the top of all units. time-sync.target waits for nothing unless a service that
// waits for the clock is enabled (systemd.special(7)). The unit does not want one itself: it would keep the server
// from starting on a machine that has another client for the time.
const UnitSetup = `#   useradd --system --home-dir / --shell /usr/sbin/nologin {{.User}}
{{range .Setup}}#   {{.}}
{{end}}#   ({{.User}} must be able to read {{.Reads}})
#   systemctl enable systemd-time-wait-sync   # with chrony: chrony-wait. Without one, the start does not wait for the clock
`

// UnitOrder ends the section [Unit] of all units.
const UnitOrder = `After=network-online.target time-sync.target
Wants=network-online.target
# A file on a disk that is mounted late would look like a mistake in the configuration.
RequiresMountsFor={{.Writes}}
RequiresMountsFor={{.Reads}}
# A server that is restarted for long, because its disk is full or its database is away, must come back by itself.
StartLimitIntervalSec=0
`

// UnitLimits is how all units end.
const UnitLimits = `# Go ends with status 2 after a panic or the watchdog's SIGABRT, which would forbid a restart.
# With this setting it ends by the signal. A core dump would hold the keys.
Environment=GOTRACEBACK=crash
LimitCORE=0
LimitNOFILE=65536
UMask=0077

ProtectSystem=strict
ReadWritePaths={{.Writes}}
{{if .Runtime}}RuntimeDirectory={{.Runtime}}
# Other services may use it too.
RuntimeDirectoryPreserve=yes
{{end}}ProtectHome=read-only
PrivateTmp={{.PrivateTmp}}
PrivateDevices=yes
NoNewPrivileges=yes
CapabilityBoundingSet={{.Capability}}
AmbientCapabilities={{.Capability}}
ProtectKernelTunables=yes
ProtectKernelModules=yes
ProtectKernelLogs=yes
ProtectControlGroups=yes
ProtectClock=yes
ProtectHostname=yes
ProtectProc=invisible
RestrictAddressFamilies=AF_INET AF_INET6 AF_UNIX
RestrictNamespaces=yes
RestrictRealtime=yes
RestrictSUIDSGID=yes
LockPersonality=yes
MemoryDenyWriteExecute=yes
SystemCallArchitectures=native
SystemCallFilter=@system-service
SystemCallErrorNumber=EPERM

[Install]
WantedBy=multi-user.target
`

// privileged reports whether a server listens on a port below 1024, for which it needs a capability.
func privileged(addresses []string) bool {
	return slices.ContainsFunc(addresses, func(address string) bool {
		_, name, err := net.SplitHostPort(address)
		if err != nil {
			return false
		}
		port, err := net.LookupPort("tcp", name)
		return err == nil && port > 0 && port < 1024
	})
}

// UnitQuote quotes text as one word of a unit file, where % is special.
func UnitQuote(text string) string {
	return strings.ReplaceAll(strconv.Quote(text), "%", "%%")
}

// CommandQuote quotes text as one word of a command line in a unit file, where $ is special too. In the path
// of the program it is not: use UnitQuote for that.
func CommandQuote(text string) string { return strings.ReplaceAll(UnitQuote(text), "$", "$$") }
