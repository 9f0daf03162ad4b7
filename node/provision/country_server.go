package provision

import (
	"bytes"
	_ "embed"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"text/template"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/dcann/dcann/internal/errtag"
)

// serverSettings is the template of a server's files, but for the node's, under their paths on that server.
//
//go:embed country.tmpl
var serverSettings string

const (
	settingsDir = "etc/dcann/"
	backupFlags = settingsDir + "backup.env" // for the timers; earlier releases put the recipient there
)

// Server is one machine of a country. Each runs a node, an auditor and a resolver: clients demand an auditor's
// cosignature, so a single auditor would take all new proofs down with its machine.
type Server struct {
	Node
	Domain string
	First  bool // it also runs the zone's keeper, the witness, the gate and the wallet's host
	Single bool // the country was made without --node, so no host name and no path has the node's name

	BackupRecipient string // an age public key
}

func singleServer(domain string) Server {
	n := Node{Name: "n1", Address: "127.0.0.1:7500", HTTP: "127.0.0.1:7400"}
	return Server{Node: n, Domain: domain, First: true, Single: true}
}

// ParseServers reads servers, each as NAME[=ADDRESS[,HTTP]]. Without any, the country has a single trial server.
func ParseServers(nodes []string, domain string) (servers []Server, _ error) {
	if len(nodes) == 0 {
		return []Server{singleServer(domain)}, nil
	}

	for i, text := range nodes {
		if !strings.Contains(text, "=") {
			if !nodeName.MatchString(text) {
				return nil, errtag.Usagef("--node %q: expected one name of a-z, 0-9 and -, such as n1; repeat the flag for each server", text)
			}
			text += "=" + text + "." + domain + ":7500"
		}
		if !strings.Contains(text, ",") {
			text += ",127.0.0.1:7400"
		}

		n, err := parseNode(text, false)
		if err != nil {
			return nil, err
		}
		if slices.Contains([]string{"etc", "zone", "witness", "vault", "wallet"}, n.Name) {
			return nil, errtag.Usagef("--node %s: that name is reserved: choose another, such as n%d", n.Name, i+1)
		}

		servers = append(servers, Server{Node: n, Domain: domain, First: i == 0})
	}
	return servers, checkPlan(nodesOf(servers))
}

func nodesOf(servers []Server) (plan []Node) {
	for _, s := range servers {
		plan = append(plan, s.Node)
	}
	return plan
}

// findServers returns the servers in a country's directory, without their addresses.
func findServers(dir string) (servers []Server) {
	entries, _ := os.ReadDir(dir) // the caller reports the files that it misses
	has := func(path string) bool {
		_, err := os.Stat(filepath.Join(dir, path))
		return err == nil
	}

	for _, e := range entries {
		s := Server{Node: Node{Name: e.Name()}}
		if has(s.path(settingsDir)) {
			s.First = has(s.path(settingsDir + "zone.env"))
			servers = append(servers, s)
		}
	}

	if len(servers) == 0 {
		return []Server{singleServer("")}
	}
	return servers
}

// Host is the public name of the node.
func (s Server) Host() string {
	if s.Single {
		return "registry." + s.Domain
	}
	return s.Name + "." + s.Domain
}

// Auditor is the name in the auditor's key.
func (s Server) Auditor() string {
	if s.Single {
		return "auditor." + s.Domain
	}
	return "auditor." + s.Host()
}

func (s Server) auditorURL() string {
	if s.Single {
		return "https://" + s.Auditor()
	}
	return "https://" + s.Host() + "/auditor"
}

// Zone is the setting zone. If its sources fail, a follower asks the zone's registries.
func (s Server) Zone() string {
	public := "https://zone." + s.Domain + "/zone"
	if s.Single {
		return "http://127.0.0.1:7412/zone," + public // the first needs no certificate
	}
	return public
}

// path returns where the country's directory has a file of this server.
func (s Server) path(onServer string) string {
	if s.Single {
		return onServer
	}
	return filepath.Join(s.Name, onServer)
}

func (s Server) archive() string {
	if s.Single {
		return "server.tar"
	}
	return s.Name + ".tar"
}

// keyUsers returns the services with a key of their own. The packages run each as the user dcann-NAME.
func (s Server) keyUsers() []string {
	if s.First {
		return []string{"zone", "witness", "audit", "gate"}
	}
	return []string{"audit"}
}

func keyOf(service string) string { return settingsDir + service + "-key.pem" }

// settings returns the files of serverSettings that this server has.
func (s Server) settings() ([]txtar.File, error) {
	var text bytes.Buffer
	err := template.Must(template.New("").Parse(serverSettings)).Execute(&text, s)
	return txtar.Parse(text.Bytes()).Files, err
}
