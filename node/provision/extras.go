package provision

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/internal/pemfile"
	"github.com/dcann/dcann/internal/settingtag"
	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/node/logsigner"
	"github.com/dcann/dcann/registry/proof"
)

// The type extras holds the optional settings that "dcann cluster init" writes in addition to the settings that every node has.
type extras struct {
	settings map[string]string // keyed by name; values may contain nodePlaceholder
	files    map[string][]byte // contents of files to copy, keyed by setting name
	cert     [2]string         // the paths from --tls-cert and --tls-key, which may contain nodePlaceholder
}

// nodePlaceholder is replaced by each node's name.
const nodePlaceholder = "{node}"

// extrasHeading is the comment line above the optional settings in a node.yaml.
const extrasHeading = "# Further settings: dcann serve --help explains them."

// extraFiles maps a setting to the name under which its file is copied to a node's directory. For any other setting, the copy is
// named after the setting.
var extraFiles = map[string]string{"tls-cert": "tls-cert.pem", "tls-key": "tls-key.pem", "zone-root": "zone-root.json",
	"witnesses": "witnesses.txt", "ca": "other-ca.pem"}

// NodeOptions are optional settings for the new nodes. Error messages name each option by its "dcann cluster init" flag. In
// TLSCert, TLSKey and Settings, {node} is replaced by each node's name.
type NodeOptions struct {
	TLSCert, TLSKey string   // paths of the HTTPS certificate and key, which are copied
	Zone            []string // URLs or directories of the root zone
	ZoneRoot        string   // path of the root zone's trusted root file, which is copied
	// Witnesses is the path of a trust file. The file is copied, and a line for the registry's log is added to the copy.
	Witnesses string
	Settings  []string // any other settings, as NAME=VALUE
}

// apply adds the options to d.extras. If the cluster has a checkpoint key, the caller must first set that key in d.
func (d *ClusterDir) apply(o NodeOptions) (err error) {
	if (o.TLSCert == "") != (o.TLSKey == "") {
		return errtag.Usagef("--tls-cert is %q and --tls-key is %q: set both or neither", o.TLSCert, o.TLSKey)
	}

	x := &d.extras
	x.cert = [2]string{o.TLSCert, o.TLSKey}
	if len(o.Zone) > 0 {
		locations := slices.Clone(o.Zone)
		for i, location := range locations {
			if !strings.Contains(location, "://") {
				locations[i], _ = filepath.Abs(location) // cannot fail: filepath.Abs has already succeeded for --dir
			}
		}
		x.settings["zone"] = strings.Join(locations, ",")
	}

	if o.ZoneRoot != "" {
		x.files["zone-root"], err = input.ReadFile(o.ZoneRoot, federation.MaxRole)
		if err == nil {
			_, err = federation.NewFollower(federation.Config{Root: x.files["zone-root"]})
		}
		if err != nil {
			return errtag.Usagef("--zone-root: %w", err)
		}
	}
	if o.Witnesses != "" {
		if x.files["witnesses"], err = d.readWitnesses(o.Witnesses); err != nil {
			return errtag.Usagef("--witnesses: %w", err)
		}
	}

	for _, text := range o.Settings {
		name, value, ok := splitSetting(text)
		if !ok || !settingName.MatchString(name) {
			return errtag.Usagef("--set: expected NAME=VALUE, such as trusted-proxies=10.0.0.0/8")
		}
		if slices.Contains([]string{"name", "node", "country", "http", "log-host", "replica"}, name) {
			return errtag.Usagef("--set %s is not allowed: use --node, --replica, --country or --log-host for this setting", name)
		}
		x.settings[name] = value
	}
	return nil
}

// splitSetting splits a NAME=VALUE argument of --set.
func splitSetting(text string) (name, value string, ok bool) {
	name, value, ok = strings.Cut(text, "=")
	return strings.TrimLeft(strings.TrimSpace(name), "-"), strings.TrimSpace(value), ok
}

var settingName = regexp.MustCompile(`^[A-Za-z][\w-]*$`)

// readWitnesses reads a trust file. If the file has no line for the registry's own log, readWitnesses adds one. The operator
// cannot write that line in advance, because the line contains the new registry's key.
func (d *ClusterDir) readWitnesses(path string) ([]byte, error) {
	text, err := input.ReadTrustFile(path)
	if err != nil {
		return nil, err
	}
	key, err := d.logKey()
	if err != nil {
		return nil, err
	}

	// Add the log's line at the end, so that line numbers in errors match the original file.
	if !bytes.Contains(text, []byte(key)) {
		text = fmt.Appendf(bytes.TrimRight(text, "\n"), "\nlog %s\n", key)
	}

	trust, err := proof.ParseTrust(text)
	if err == nil {
		err = logsigner.CheckWitnessesCanFormQuorum(trust, d.logHost)
	}
	return text, err
}

// inherit copies the existing members' settings for a new node, except those that are specific to one node. If all members use
// the same TLS certificate, it copies that too. If the members disagree on a setting, the first member's value wins.
func (x *extras) inherit(env Dependencies, members []member) {
	type source struct{ file, value string }
	sources := map[string]source{}
	for _, m := range members {
		values, _ := env.RawSettings(m.file) // cannot fail: the file was just read
		fields := map[string]settingtag.Field{}
		for _, field := range settingtag.TaggedFields(m.config) {
			fields[field.Name] = field
		}

		for _, name := range slices.Sorted(maps.Keys(values)) {
			first, isTaken := sources[name]
			switch {
			case fields[name].HasOption("own"), name == "listen", name == "ready-file":
			case isTaken && first.value != values[name]:
				env.Notify("WARNING: %s and %s differ in %s: unless you use --set, the first is copied", first.file, m.file, name)
			case isTaken:
			case fields[name].HasOption("path"):
				x.take(m, name, fields[name].Value.String())
			case name == "zone": // use the parsed value, since a raw path may be relative to the member's settings file
				x.settings[name] = strings.Join(m.config.Zone, ",")
			default:
				x.settings[name] = values[name]
			}
			if !isTaken {
				sources[name] = source{m.file, values[name]}
			}
		}
	}

	first := members[0]
	shared := !slices.ContainsFunc(members, func(m member) bool { return !sameCertificate(first.config, m.config) })
	if shared {
		x.take(first, "tls-cert", first.config.TLSCert)
		x.take(first, "tls-key", first.config.TLSKey)
	}
}

func sameCertificate(a, b node.Config) bool {
	one, err := pemfile.Read(a.TLSCert)
	other, _ := pemfile.Read(b.TLSCert)
	return a.TLSCert == b.TLSCert || err == nil && bytes.Equal(one, other)
}

// The method take copies from member m a setting whose value is a file path. If the file is in the member's directory, the new
// node gets a copy of the file. Any other path is kept as it is, and is expected to exist on each node's machine.
func (x *extras) take(m member, name, path string) {
	if path == "" {
		return
	}
	if text, err := os.ReadFile(path); err == nil && filepath.Dir(path) == filepath.Dir(m.file) {
		x.files[name] = text
	} else {
		x.settings[name] = path
	}
}

// forNode returns a node's optional settings. It also returns the files that those settings refer to, for the node's directory.
func (x extras) forNode(n Node, signs bool) (settings map[string]string, files map[string][]byte, err error) {
	settings = map[string]string{}
	files = map[string][]byte{}
	for name, value := range x.settings {
		settings[name] = strings.ReplaceAll(value, nodePlaceholder, n.Name)
	}

	copies := maps.Clone(x.files)
	if x.cert[0] != "" {
		cert := strings.ReplaceAll(x.cert[0], nodePlaceholder, n.Name)
		key := strings.ReplaceAll(x.cert[1], nodePlaceholder, n.Name)
		if _, err = pemfile.LoadKeyPair(cert, key); err != nil {
			return nil, nil, errtag.Usagef("--tls-%w", err)
		}
		if copies["tls-cert"], err = pemfile.Read(cert); err != nil {
			return nil, nil, err
		}
		if copies["tls-key"], err = pemfile.Read(key); err != nil {
			return nil, nil, err
		}
		delete(settings, "tls-cert") // override any paths inherited from the members
		delete(settings, "tls-key")
	}

	if !signs { // a node without the checkpoint key never contacts the witnesses
		delete(settings, "witnesses")
		delete(copies, "witnesses")
	}

	for name, text := range copies {
		if _, set := settings[name]; !set {
			settings[name] = cmp.Or(extraFiles[name], name)
			files[settings[name]] = text
		}
	}
	return settings, files, nil
}

// withSettings returns the text of a node.yaml with the given settings. An existing setting is replaced in place, and keeps its
// comment.
func withSettings(text []byte, settings map[string]string) []byte {
	var more []byte
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		line := fmt.Appendf(nil, "%s: %q", name, settings[name])
		if old := regexp.MustCompile(`(?m)^` + name + `: .*$`); old.Match(text) {
			text = old.ReplaceAllLiteral(text, line)
		} else {
			more = append(append(more, line...), '\n')
		}
	}
	if more != nil {
		text = append(append(text, "\n"+extrasHeading+"\n"...), more...)
	}
	return text
}
