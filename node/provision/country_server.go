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

// serverSettings is the template for all of a server's settings files except the node's. In the template, each file's name is its
// path on the server.
//
//go:embed country.tmpl
var serverSettings string

const (
	settingsDir = "etc/dcann/"
	// backupFlags is the file that holds the command-line flags of scheduled backups. Earlier releases kept the age public key in
	// it.
	backupFlags = settingsDir + "backup.env"
)

// Server is one machine of a country. Each machine runs a node, an auditor and a resolver. Clients require an auditor's
// cosignature, so if only one machine ran an auditor, an outage of that machine would stop all new proofs.
type Server struct {
	Node
	Domain string
	First  bool // this server also runs the zone's keeper, the witness, the gate and the wallet host
	// Single is true if this is the only server and was created without --node. Host names and paths then omit the server's name.
	Single bool

	BackupRecipient string // an age public key
}

func singleServer(domain string) Server {
	n := Node{Name: "n1", Address: "127.0.0.1:7500", HTTP: "127.0.0.1:7400"}
	return Server{Node: n, Domain: domain, First: true, Single: true}
}

// ParseServers parses server specifications of the form NAME[=ADDRESS[,HTTP]]. If there are none, it returns a single trial
// server.
func ParseServers(serverSpecs []string, domain string) (servers []Server, _ error) {
	if len(serverSpecs) == 0 {
		return []Server{singleServer(domain)}, nil
	}

	for i, text := range serverSpecs {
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
	entries, _ := os.ReadDir(dir) // the caller reports any missing files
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

// Host returns the node's public host name.
func (s Server) Host() string {
	if s.Single {
		return "registry." + s.Domain
	}
	return s.Name + "." + s.Domain
}

// Auditor returns the key name of this server's auditor.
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

// Zone returns the value of the 'zone' setting: the URLs of the root zone. If these URLs fail, a server falls back to the
// registries that the zone lists.
func (s Server) Zone() string {
	public := "https://zone." + s.Domain + "/zone"
	if s.Single {
		return "http://127.0.0.1:7412/zone," + public // the local URL needs no TLS certificate
	}
	return public
}

// path maps a file's path on this server to its path in the country's directory.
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

// keyUsers returns the services that have their own key. The OS packages run each service as the user dcann-NAME.
func (s Server) keyUsers() []string {
	if s.First {
		return []string{"zone", "witness", "audit", "gate"}
	}
	return []string{"audit"}
}

func keyOf(service string) string { return settingsDir + service + "-key.pem" }

// The method settings renders the serverSettings template for this server, and returns the files.
func (s Server) settings() ([]txtar.File, error) {
	var text bytes.Buffer
	err := template.Must(template.New("").Parse(serverSettings)).Execute(&text, s)
	return txtar.Parse(text.Bytes()).Files, err
}
