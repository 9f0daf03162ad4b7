package settings

import (
	"io"
	"maps"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"text/template"
	"time"
)

// SystemdUnit describes the systemd unit of a server.
type SystemdUnit struct {
	HostRequirements
	Name, Description string
	Arguments         string // the program's arguments, quoted for a unit file

	// Watchdog, if set, is the longest time that the server may go without sending systemd a heartbeat.
	Watchdog time.Duration
	Grace    time.Duration // shutdown-delay plus shutdown-grace
	Waits    bool          // startup completes only once other servers respond
	// Founds is true if the server records, outside its data directory, that its registry was bootstrapped.
	Founds    bool
	Remembers bool   // the server keeps a marker file, outside its data directory, to show that it has run
	Secrets   string // an EnvironmentFile, or ""
}

// Write writes a systemd unit that runs this executable. If User is empty, the server gets a dedicated user.
func (u SystemdUnit) Write(w io.Writer) error {
	if u.User == "" {
		u.User = u.defaultUser()
	}
	program, err := os.Executable()
	if err != nil {
		return err
	}
	return u.write(w, program)
}

func (u SystemdUnit) write(w io.Writer, program string) error {
	if u.Watchdog > 0 {
		u.Reads = append([]string{program}, u.Reads...)
	} else {
		u.Reads = append(u.Reads, program)
	}
	values := u.values()
	maps.Copy(values, map[string]any{
		"Hidden": u.hidden(),
		"Unit":   u, "Program": unitQuote(program), "Secrets": strings.ReplaceAll(u.Secrets, "%", "%%"),
		"Watchdog": int(u.Watchdog / time.Second), "Stop": int(u.Grace/time.Second) + 30,
	})
	return unitFile.Execute(w, values)
}

// unitFile is the template of a systemd unit. The unit limits a server to what it needs. The server can write only to its own
// directories and a private /tmp, and can use only IP and Unix sockets.
//
// time-sync.target has no effect unless a service that waits for clock synchronisation is enabled (systemd.special(7)). The unit
// does not pull in such a service, because one that does not match the machine's time client would block the server's start.
var unitFile = template.Must(template.New("unit").Parse(`# {{.Unit.Name}}.service: {{.Unit.Description}}. Before its first start:
#   useradd --system --home-dir / --shell /usr/sbin/nologin {{.User}}
{{range .Setup}}#   {{.}}
{{end}}#   ({{.User}} must be able to read {{.Reads}})
#   systemctl enable systemd-time-wait-sync   # with chrony: chrony-wait. Without one, the start does not wait for the clock
#   systemctl daemon-reload && systemctl enable --now --no-block {{.Unit.Name}}
[Unit]
Description={{.Unit.Description}}
After=network-online.target time-sync.target
Wants=network-online.target
# A file on a disk that is mounted late would look like a mistake in the configuration.
RequiresMountsFor={{.Writes}}
RequiresMountsFor={{.Reads}}
# A server that is restarted for long, because its disk is full or its database is away, must come back by itself.
StartLimitIntervalSec=0

[Service]
Type={{if .Watchdog}}notify{{else}}exec{{end}}
{{if .Unit.Waits}}# The first nodes of a registry wait for each other.
TimeoutStartSec=infinity
{{end}}User={{.User}}
{{if .Secrets}}# For secrets such as PGPASSWORD and AWS_SECRET_ACCESS_KEY. Only root needs to read it.
EnvironmentFile=-{{.Secrets}}
{{end}}ExecStart={{.Program}} {{.Unit.Arguments}}
# Loads renewed certificates.
ExecReload=/bin/kill -HUP $MAINPID
Restart=always
RestartSec={{if .Watchdog}}1{{else}}10{{end}}
# A mistake in the configuration does not go away by itself.
RestartPreventExitStatus={{.Usage}}
{{if .Watchdog}}# The server gives signs of life while its storage answers.
WatchdogSec={{.Watchdog}}
{{end}}{{if or .Watchdog (gt .Stop 90)}}TimeoutStopSec={{.Stop}}
{{end}}# Go ends with status 2 after a panic or the watchdog's SIGABRT, which would forbid a restart.
# With this setting it ends by the signal. A core dump would hold the keys.
Environment=GOTRACEBACK=crash
LimitCORE=0
LimitNOFILE=65536
UMask=0077

ProtectSystem=strict
ReadWritePaths={{.Writes}}
{{if .Unit.Founds}}# The node notes here that its registry exists, so that it founds no second one on an empty disk.
StateDirectory={{.User}}-founded
{{else if .Unit.Remembers}}# The server notes here that it has run, so that it does not start as a new one on an empty disk.
StateDirectory={{.Unit.Name}}-started
{{end}}{{if .Runtime}}RuntimeDirectory={{.Runtime}}
# Other services may use it too.
RuntimeDirectoryPreserve=yes
{{end}}# The usual files of other servers. A user for each server protects them better.
{{range .Hidden}}InaccessiblePaths=-{{.}}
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
`))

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

// unitQuote quotes text as one word of a unit file, in which "%" is special.
func unitQuote(text string) string {
	return strings.ReplaceAll(strconv.Quote(text), "%", "%%")
}

// QuoteSystemdArgs quotes command-line arguments for a unit file. It also escapes "$", which is special in arguments but not in the
// program's path.
func QuoteSystemdArgs(arguments ...string) string {
	var words []string
	for _, argument := range arguments {
		words = append(words, strings.ReplaceAll(unitQuote(argument), "$", "$$"))
	}
	return strings.Join(words, " ")
}
