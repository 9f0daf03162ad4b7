package process

import (
	"regexp"
	"strings"
	"testing"
)

// A generated systemd unit must not take over shared directories, and must hide the files of other dcann servers.
func TestUnitClaimsOnlyItsOwnDirectories(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		needs      Needs
		has, lacks string // patterns that the unit must match, and must not
	}{
		"the data":                     {Needs{Data: "/srv/100% it's"}, `^#   install -d -o dcann -m 0700 '/srv/100% it'\\''s'$`, "Runtime"},
		"a mounted disk":               {Needs{Data: "/data"}, `^RequiresMountsFor="/data"$`, "^Wants=.*time-sync"},
		"a socket in /run":             {Needs{Data: "/d", Writes: []string{"/run"}}, "'/run' is the system's", "install.*/run|Runtime"},
		"a file in /tmp":               {Needs{Data: "/d", Writes: []string{"/tmp"}}, "^PrivateTmp=no$", "install.*/tmp"},
		"data in /var/lib":             {Needs{Data: "/var/lib/"}, "^PrivateTmp=yes$", "install"},
		"below /run":                   {Needs{Data: "/d", Writes: []string{"/run/a", "/var/run/b"}}, `^RuntimeDirectory="a" "b"$`, "install.*/run"},
		"in /var/run/lock":             {Needs{Data: "/d", Writes: []string{"/var/run/lock"}}, "is the system's", "Runtime"},
		"a web server's directory":     {Needs{Data: "/d", Writes: []string{"/srv/www"}}, `test -d '/srv/www' \|\| install`, "0700.*www"},
		"settings in /tmp":             {Needs{Data: "/d", Reads: []string{"/tmp/r.yaml"}}, "^PrivateTmp=no$", "ReadWritePaths=.*tmp"},
		"a key on a disk":              {Needs{Data: "/d", Reads: []string{"/keys/k.pem"}}, `^RequiresMountsFor="/keys/k.pem" `, "ReadWritePaths=.*keys"},
		"the node's key":               {Needs{Data: "/var/lib/dcann-wallet"}, "^Inacc.*=-/etc/dcann/checkpoint-key.pem$", "^Inacc.*wallet"},
		"the node's socket":            {Needs{Data: "/var/lib/dcann-gate"}, "^InaccessiblePaths=-/var/lib/dcann$", "^Inacc.*lib/dcann-gate"},
		"data in the node's directory": {Needs{Data: "/var/lib/dcann/gate"}, "^Inacc.*=-/var/lib/dcann-gate$", "^Inacc.*/var/lib/dcann$"},
		"own key in /etc/dcann":        {Needs{Data: "/d", Reads: []string{"/etc/dcann/key.pem"}}, "^Inacc.*checkpoint", "^Inacc.*/key.pem"},
		"a newline in a path":          {Needs{Data: "/d\nUser=root"}, "systemctl enable systemd-time-wait-sync", "^User=root"},
	} {
		var unit strings.Builder
		c.needs.User = "dcann"
		if err := (Unit{Needs: c.needs}).write(&unit, "/usr/bin/dcann"); err != nil {
			t.Fatal(err)
		}

		matches := func(pattern string) bool { return regexp.MustCompile("(?m)" + pattern).MatchString(unit.String()) }
		if !matches(c.has) || matches(c.lacks) {
			t.Errorf("%s: expected %s and not %s in\n%s", name, c.has, c.lacks, &unit)
		}
	}
}
