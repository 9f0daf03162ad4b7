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

// extras are the settings that dcann cluster init writes beside those that every node has.
type extras struct {
	settings map[string]string // by name; a value may have nodeMark
	files    map[string][]byte // by the name of their setting
	cert     [2]string         // paths of --tls-cert and --tls-key; they may have nodeMark
}

// nodeMark stands for the name of each node.
const nodeMark = "{node}"

// extrasHeading stands above the extras in a node.yaml.
const extrasHeading = "# Further settings: dcann serve --help explains them."

// extraFiles are the names of the copies in a node's directory, by their setting. Any other is named like its setting.
var extraFiles = map[string]string{"tls-cert": "tls-cert.pem", "tls-key": "tls-key.pem", "zone-root": "zone-root.json",
	"witnesses": "witnesses.txt", "ca": "other-ca.pem"}

// NodeOptions are further settings for the nodes that are written. All are optional. Errors name each like its flag of
// dcann cluster init. In TLSCert, TLSKey and Settings, {node} stands for each node's name.
type NodeOptions struct {
	TLSCert, TLSKey string   // the paths of the certificate for HTTPS and of its key, which are copied
	Zone            []string // URLs or directories of the root zone
	ZoneRoot        string   // the path of the zone's trusted root, which is copied
	Witnesses       string   // the path of a trust file, which is copied with the line of the registry's log
	Settings        []string // any other settings, as NAME=VALUE
}

// apply adds the options to d.extras. d has its checkpoint key, if it is to have one.
func (d *Cluster) apply(o NodeOptions) (err error) {
	if (o.TLSCert == "") != (o.TLSKey == "") {
		return errtag.Usagef("--tls-cert is %q and --tls-key is %q: set both or neither", o.TLSCert, o.TLSKey)
	}

	x := &d.extras
	x.cert = [2]string{o.TLSCert, o.TLSKey}
	if len(o.Zone) > 0 {
		places := slices.Clone(o.Zone)
		for i, place := range places {
			if !strings.Contains(place, "://") {
				places[i], _ = filepath.Abs(place) // --dir was made absolute in the same way
			}
		}
		x.settings["zone"] = strings.Join(places, ",")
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

// splitSetting splits a value of --set.
func splitSetting(text string) (name, value string, ok bool) {
	name, value, ok = strings.Cut(text, "=")
	return strings.TrimLeft(strings.TrimSpace(name), "-"), strings.TrimSpace(value), ok
}

var settingName = regexp.MustCompile(`^[A-Za-z][\w-]*$`)

// readWitnesses returns a trust file with the line of the registry's own log. Nobody can know that line before a new
// registry's key is made.
func (d *Cluster) readWitnesses(path string) ([]byte, error) {
	text, err := input.TrustFile(path)
	if err != nil {
		return nil, err
	}
	key, err := d.logKey()
	if err != nil {
		return nil, err
	}

	if !bytes.Contains(text, []byte(key)) { // at the end, so that errors name the lines of the file
		text = fmt.Appendf(bytes.TrimRight(text, "\n"), "\nlog %s\n", key)
	}

	trust, err := proof.ParseTrust(text)
	if err == nil {
		err = logsigner.CheckWitnesses(trust, d.logHost)
	}
	return text, err
}

// inherit takes the members' shared settings, and a certificate that they share, for a node that is added. The first member
// that has a setting decides.
func (x *extras) inherit(env Env, members []member) {
	type source struct{ file, value string }
	sources := map[string]source{}
	for _, m := range members {
		values, _ := env.SettingsIn(m.file) // it was just read
		fields := map[string]settingtag.Field{}
		for _, field := range settingtag.Fields(m.config) {
			fields[field.Name] = field
		}

		for _, name := range slices.Sorted(maps.Keys(values)) {
			first, isTaken := sources[name]
			switch {
			case fields[name].Is("own"), name == "listen", name == "ready-file":
			case isTaken && first.value != values[name]:
				env.Say("WARNING: %s and %s differ in %s: unless you use --set, the first is copied", first.file, m.file, name)
			case isTaken:
			case fields[name].Is("path"):
				x.take(m, name, fields[name].Value.String())
			case name == "zone": // a directory may be relative to the member's file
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

// take copies a member's file if it is in the member's directory. Any other path is one on each node's machine.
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

// of returns the further settings of a node, and the files that they name in its directory.
func (x extras) of(n Node, signs bool) (settings map[string]string, files map[string][]byte, err error) {
	settings = map[string]string{}
	files = map[string][]byte{}
	for name, value := range x.settings {
		settings[name] = strings.ReplaceAll(value, nodeMark, n.Name)
	}

	copies := maps.Clone(x.files)
	if x.cert[0] != "" {
		cert := strings.ReplaceAll(x.cert[0], nodeMark, n.Name)
		key := strings.ReplaceAll(x.cert[1], nodeMark, n.Name)
		if _, err = pemfile.LoadPair(cert, key); err != nil {
			return nil, nil, errtag.Usagef("--tls-%w", err)
		}
		if copies["tls-cert"], err = pemfile.Read(cert); err != nil {
			return nil, nil, err
		}
		if copies["tls-key"], err = pemfile.Read(key); err != nil {
			return nil, nil, err
		}
		delete(settings, "tls-cert") // those of the members
		delete(settings, "tls-key")
	}

	if !signs { // only a leader asks the witnesses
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

// withSettings returns a node.yaml with these settings. One that it has already keeps its place and its comment.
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
