package settings

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/text"
)

// HostRequirements lists the user, paths and addresses that a server needs on its machine. All paths are absolute.
type HostRequirements struct {
	User      string
	Data      string   // the data directory, which only this server uses
	Writes    []string // other writable directories, which may be shared
	Reads     []string // the files named in the server's command line and configuration
	Backups   string   // the backup-dir setting; the server lists it at startup to detect a rollback
	Addresses []string // listen addresses
}

// The method values returns the machine-dependent values for the unitFile template.
func (n HostRequirements) values() map[string]any {
	values := map[string]any{"User": n.User, "Usage": program.ExitUsage, "Capability": "", "PrivateTmp": "yes"}
	if privileged(n.Addresses) {
		values["Capability"] = "CAP_NET_BIND_SERVICE"
	}

	var dirs, writes, runtime, setup []string
	for _, dir := range append([]string{n.Data}, n.Writes...) {
		dir = filepath.Clean(dir)
		if slices.Contains(dirs, dir) {
			continue
		}
		dirs = append(dirs, dir)
		writes = append(writes, unitQuote(dir))
		if name, ok := belowRun(dir); ok && !isShared(dir) {
			runtime = append(runtime, unitQuote(name))
		} else {
			setup = append(setup, n.setUp(dir))
		}
	}

	if slices.ContainsFunc(slices.Concat(dirs, n.Reads), isTemporary) {
		values["PrivateTmp"] = "no" // a private /tmp would hide the files
	}
	values["Writes"] = strings.Join(writes, " ")
	values["Runtime"] = strings.Join(runtime, " ")
	values["Setup"] = setup

	var reads []string
	for _, path := range n.Reads {
		if !slices.Contains(dirs, path) {
			reads = append(reads, unitQuote(path))
		}
	}
	values["Reads"] = strings.Join(reads, " ")
	return values
}

// PathsReadByServer returns the files and directories that the settings name, except those that the server writes. The returned paths
// are absolute if the configuration file was named by an absolute path.
func PathsReadByServer(flags *pflag.FlagSet) (paths []string) {
	flags.VisitAll(func(f *pflag.Flag) {
		_, isPath := f.Annotations[IsPath]
		_, isKey := f.Annotations[IsKey]
		values := []string{f.Value.String()}
		switch list, isList := f.Value.(pflag.SliceValue); {
		case isList && f.Name == "zone":
			values = list.GetSlice()
		case isKey && !filepath.IsAbs(values[0]):
			_, values[0], _ = strings.Cut(values[0], "=")
		case !isPath && !isKey || slices.Contains([]string{"data", "ready-file", "revocations"}, f.Name):
			return
		}
		paths = append(paths, slices.DeleteFunc(slices.Clone(values), func(v string) bool { return !filepath.IsAbs(v) })...)
	})
	return paths
}

// setUp returns a shell command that creates dir, or only advice if dir is a system directory. The command changes the owner of
// an existing directory only if that is the data directory.
func (n HostRequirements) setUp(dir string) string {
	word := text.ShellQuote(dir)
	switch {
	case isShared(dir):
		return fmt.Sprintf("(%s is the system's: do not give it to %s. If that user cannot write there, name a directory below it)",
			word, n.User)
	case dir == filepath.Clean(n.Data):
		return fmt.Sprintf("install -d -o %s -m 0700 %s", n.User, word)
	}
	return fmt.Sprintf("test -d %s || install -d -o %s -m 0755 %[1]s   # %[2]s must be able to write there", word, n.User)
}

// isShared reports whether dir is a standard system directory, which no service may own.
func isShared(dir string) bool {
	return slices.Contains(strings.Fields(`/ /boot /dev /dev/shm /etc /home /media /mnt /opt /root /run /run/lock /run/shm
		/run/systemd /run/user /srv /tmp /usr /usr/local /var /var/cache /var/lib /var/local /var/lock /var/log /var/opt /var/run
		/var/spool /var/tmp`), strings.Replace(dir, "/var/run/", "/run/", 1))
}

// belowRun returns the RuntimeDirectory name for dir, if dir is under /run. Such a directory must be created by systemd, because
// /run is empty after each boot.
func belowRun(dir string) (string, bool) {
	return strings.CutPrefix(strings.TrimPrefix(dir, "/var"), "/run/")
}

func isTemporary(path string) bool {
	return strings.HasPrefix(path+"/", "/tmp/") || strings.HasPrefix(path+"/", "/var/tmp/")
}
