package main

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// unit is the systemd unit of one server, as dcann prints it for that server's example config file.
type unit struct {
	name    string // the unit's name without ".service", which is also its user's name
	content string
	dirs    []string // the directories that the server may write to; the first holds its data
}

type flagUnit struct{ name, what, command, dir string }

// byFlags lists the servers whose packaged units read flags from /etc/dcann/NAME.env. Operators already rely on those files.
var byFlags = []flagUnit{
	{"witness", "witness", "witness", ""},
	{"audit", "auditor", "audit", ""},
	{"zone", "keeper of the root zone", "zone keep --dir /var/lib/dcann-zone-public", "/var/lib/dcann-zone-public"},
}

var (
	keyName     = regexp.MustCompile(`[\w-]+\.pem`)
	firstLines  = regexp.MustCompile(`\A(#.*\n)+`)
	description = regexp.MustCompile(`(?m)^Description=.*$`)
	execStart   = regexp.MustCompile(`(?m)^ExecStart=.*$`)
	nodeName    = regexp.MustCompile(`(?m)^(Description=.*, node) .*$`)
	writable    = regexp.MustCompile(`(?m)^ReadWritePaths=(.+)$`)
	userName    = regexp.MustCompile(`(?m)^User=.*$`)
	hiddenFiles = regexp.MustCompile(`(?m)^#.*\n(InaccessiblePaths=.*\n)+`)
)

// askForUnits generates a unit for each command that has a "systemd-unit" subcommand, and for each server in byFlags.
func (r *release) askForUnits(program string, commands []command) (units []unit, err error) {
	etc := filepath.Join(r.work, "etc")
	if err := r.prepareExamples(program, etc); err != nil {
		return nil, err
	}
	installed := strings.NewReplacer(program, "/usr/bin/dcann", etc, "/etc/dcann")

	for _, c := range commands {
		words := strings.Fields(c.path)[1:]
		hasFlags := func(s flagUnit) bool { return s.name == words[0] }
		if !strings.HasSuffix(c.path, " systemd-unit") || slices.ContainsFunc(byFlags, hasFlags) {
			continue
		}

		name := "dcann-" + words[0]
		config := words[0] + ".yaml"
		if len(words) == 1 {
			name = "dcann"
			config = "node.yaml"
		}

		printed, err := ask(program, append(words, "--config", filepath.Join(etc, config))...)
		if err != nil {
			return nil, fmt.Errorf("the unit %s needs a valid scripts/release/examples/%s: %w", name, config, err)
		}
		printed = nodeName.ReplaceAllString(printed, "$1")
		units = append(units, packaged(name, config, installed.Replace(printed)))
	}

	for _, s := range byFlags {
		data := "/var/lib/dcann-" + s.name
		config := s.name + ".env"
		printed, err := ask(program, "zone", "keep", "--systemd-unit", "--dir", cmp.Or(s.dir, data), "--data", data,
			"--key", filepath.Join(etc, s.name+".pem"))
		if err != nil {
			return nil, err
		}

		printed = description.ReplaceAllLiteralString(installed.Replace(printed), "Description=DCANN, "+s.what)
		printed = execStart.ReplaceAllLiteralString(printed,
			"EnvironmentFile=/etc/dcann/"+config+"\nExecStart=/usr/bin/dcann "+s.command+" --data "+data+" $OPTIONS")
		if s.dir == "" { // a witness or an auditor
			printed = writable.ReplaceAllString(printed, "$0\n"+
				"# The server notes here that it has run, so that it does not start as a new one on an empty disk.\n"+
				"StateDirectory=dcann-"+s.name+"-started")
		}
		units = append(units, packaged("dcann-"+s.name, config, printed))
	}
	return units, nil
}

// The function packaged adapts a unit that dcann has printed, so that a Linux package can ship it. The changes are:
//   - The set-up steps in the unit's header are replaced, because the package performs them.
//   - PrivateTmp is enabled. This is safe because no installed file is in a temporary directory.
//   - No files are hidden from the server, because each server has its own user.
func packaged(name, config, printed string) unit {
	printed = userName.ReplaceAllLiteralString(hiddenFiles.ReplaceAllString(printed, ""), "User="+name)
	printed = strings.Replace(printed, "\nPrivateTmp=no\n", "\nPrivateTmp=yes\n", 1)
	printed = firstLines.ReplaceAllLiteralString(printed, fmt.Sprintf(
		"# Needs /etc/dcann/%s: /usr/share/dcann/examples has one. For other directories or ports, see\n"+
			"# /usr/share/doc/dcann/docs/reference/units.md. An upgrade replaces this file.\n", config))
	u := unit{name: name, content: printed}
	for _, line := range writable.FindAllStringSubmatch(printed, -1) {
		u.dirs = append(u.dirs, strings.Fields(strings.ReplaceAll(line[1], `"`, ""))...)
	}
	return u
}

// prepareExamples copies the example config files to dir. It also generates the keys and the trust file that those examples refer
// to. None of these keys is shipped.
func (r *release) prepareExamples(program, dir string) error {
	if err := os.CopyFS(dir, os.DirFS(r.source("scripts", "release", "examples"))); err != nil {
		return err
	}

	examples, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	keys := map[string]bool{}
	for _, example := range examples {
		content, err := os.ReadFile(filepath.Join(dir, example.Name()))
		if err != nil {
			return err
		}
		for _, name := range keyName.FindAllString(string(content), -1) {
			keys[name] = true
		}
	}

	for name := range keys {
		if _, err := ask(program, "key", "new", "--out", filepath.Join(dir, name)); err != nil {
			return err
		}
	}

	trust, err := ask(program, "trust", "--key", filepath.Join(dir, "checkpoint-key.pem"), "--origin", "registry.example/xz")
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, "trust.txt"), []byte(trust), 0o644)
}
