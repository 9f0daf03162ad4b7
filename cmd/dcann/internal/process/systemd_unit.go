package process

import (
	"io"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"text/template"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
)

// serviceUnit is the template of a unit for another server than a node.
var serviceUnit = template.Must(template.New("unit").Parse(`[Unit]
Description=DCANN, {{.What}}
After=network-online.target time-sync.target
Wants=network-online.target time-sync.target
StartLimitIntervalSec=0

[Service]
User=dcann
ExecStart={{.Command}}
Restart=always
RestartSec=10
RestartPreventExitStatus={{.Usage}}
` + UnitLimits))

// WriteServiceUnit writes a unit that runs this program with args. It may listen on address, and write to
// dirs.
func WriteServiceUnit(w io.Writer, what, address string, dirs []string, args ...string) error {
	program, err := os.Executable()
	if err != nil {
		return err
	}
	values, command := LimitsOf(dirs, address), CommandQuote(program)
	for _, arg := range args {
		command += " " + CommandQuote(arg)
	}
	values["What"], values["Command"] = what, command
	return serviceUnit.Execute(w, values)
}

// LimitsOf returns the values for UnitLimits, for a server that writes to dirs and listens on addresses.
func LimitsOf(dirs []string, addresses ...string) map[string]any {
	values := map[string]any{"Usage": cli.ExitUsage, "Capability": "", "PrivateTmp": "yes"}
	if privileged(addresses) {
		values["Capability"] = "CAP_NET_BIND_SERVICE"
	}
	var quoted []string
	for _, path := range dirs {
		if quoted = append(quoted, UnitQuote(path)); strings.HasPrefix(path, "/tmp/") || strings.HasPrefix(path, "/var/tmp/") {
			values["PrivateTmp"] = "no" // a private /tmp would hide the files
		}
	}
	values["Writes"] = quoted
	return values
}

// UnitLimits is how all units end.
const UnitLimits = `# Go ends with status 2 after a panic or the watchdog's SIGABRT, which would forbid a restart.
# With this setting it ends by the signal. A core dump would hold the keys.
Environment=GOTRACEBACK=crash
LimitCORE=0
LimitNOFILE=65536
UMask=0077

ProtectSystem=strict
ReadWritePaths={{range $i, $p := .Writes}}{{if $i}} {{end}}{{$p}}{{end}}
ProtectHome=read-only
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

// CommandQuote quotes text as one word of a command line in a unit file, where $ is special too.
func CommandQuote(text string) string { return strings.ReplaceAll(UnitQuote(text), "$", "$$") }
