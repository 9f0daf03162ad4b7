package settings

import (
	"regexp"
	"strings"
	"testing"
)

// A generated systemd unit must not take over shared directories, and must hide the files of other dcann servers.
func TestSystemdUnitRestrictsAccessToDirectories(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		needs      HostRequirements
		has, lacks string // the unit must match the "has" pattern, and must not match "lacks"
	}{
		"the data": {
			needs: HostRequirements{Data: "/srv/100% it's"},
			has:   `^#   install -d -o dcann -m 0700 '/srv/100% it'\\''s'$`,
			lacks: "Runtime",
		},
		"a mounted disk": {
			needs: HostRequirements{Data: "/data"},
			has:   `^RequiresMountsFor="/data"$`,
			lacks: "^Wants=.*time-sync",
		},
		"a socket in /run": {
			needs: HostRequirements{Data: "/d", Writes: []string{"/run"}},
			has:   "'/run' is the system's",
			lacks: "install.*/run|Runtime",
		},
		"a file in /tmp": {
			needs: HostRequirements{Data: "/d", Writes: []string{"/tmp"}},
			has:   "^PrivateTmp=no$",
			lacks: "install.*/tmp",
		},
		"data in /var/lib": {
			needs: HostRequirements{Data: "/var/lib/"},
			has:   "^PrivateTmp=yes$",
			lacks: "install",
		},
		"below /run": {
			needs: HostRequirements{Data: "/d", Writes: []string{"/run/a", "/var/run/b"}},
			has:   `^RuntimeDirectory="a" "b"$`,
			lacks: "install.*/run",
		},
		"in /var/run/lock": {
			needs: HostRequirements{Data: "/d", Writes: []string{"/var/run/lock"}},
			has:   "is the system's",
			lacks: "Runtime",
		},
		"a web server's directory": {
			needs: HostRequirements{Data: "/d", Writes: []string{"/srv/www"}},
			has:   `test -d '/srv/www' \|\| install`,
			lacks: "0700.*www",
		},
		"settings in /tmp": {
			needs: HostRequirements{Data: "/d", Reads: []string{"/tmp/r.yaml"}},
			has:   "^PrivateTmp=no$",
			lacks: "ReadWritePaths=.*tmp",
		},
		"a key on a disk": {
			needs: HostRequirements{Data: "/d", Reads: []string{"/keys/k.pem"}},
			has:   `^RequiresMountsFor="/keys/k.pem" `,
			lacks: "ReadWritePaths=.*keys",
		},
		"the node's key": {
			needs: HostRequirements{Data: "/var/lib/dcann-wallet"},
			has:   "^Inacc.*=-/etc/dcann/checkpoint-key.pem$",
			lacks: "^Inacc.*wallet",
		},
		"the node's socket": {
			needs: HostRequirements{Data: "/var/lib/dcann-gate"},
			has:   "^InaccessiblePaths=-/var/lib/dcann$",
			lacks: "^Inacc.*lib/dcann-gate",
		},
		"data in the node's directory": {
			needs: HostRequirements{Data: "/var/lib/dcann/gate"},
			has:   "^Inacc.*=-/var/lib/dcann-gate$",
			lacks: "^Inacc.*/var/lib/dcann$",
		},
		"own backups": {
			needs: HostRequirements{Data: "/d", Backups: "/var/backups/dcann"},
			has:   "^Inacc.*=-/var/backups/dcann-gate$",
			lacks: "/var/backups/dcann$",
		},
		"own key in /etc/dcann": {
			needs: HostRequirements{Data: "/d", Reads: []string{"/etc/dcann/key.pem"}},
			has:   "^Inacc.*checkpoint",
			lacks: "^Inacc.*/key.pem",
		},
		"a newline in a path": {
			needs: HostRequirements{Data: "/d\nUser=root"},
			has:   "systemctl enable systemd-time-wait-sync",
			lacks: "^User=root",
		},
	} {
		var unit strings.Builder
		c.needs.User = "dcann"
		if err := (SystemdUnit{HostRequirements: c.needs}).write(&unit, "/usr/bin/dcann"); err != nil {
			t.Fatal(err)
		}

		matches := func(pattern string) bool { return regexp.MustCompile("(?m)" + pattern).MatchString(unit.String()) }
		if !matches(c.has) || matches(c.lacks) {
			t.Errorf("%s: expected %s and not %s in\n%s", name, c.has, c.lacks, &unit)
		}
	}
}

func TestSystemdUnitUsesDedicatedUser(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"dcann", "dcann-gate", "dcann-without-package"} {
		var unit strings.Builder
		if err := (SystemdUnit{Name: name, HostRequirements: HostRequirements{Data: "/nowhere"}}).Write(&unit); err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(unit.String(), "\nUser="+name+"\n") || !strings.Contains(unit.String(), "nologin "+name+"\n") {
			t.Errorf("expected the user %s, and the command that creates it, in\n%s", name, &unit)
		}
	}
}
