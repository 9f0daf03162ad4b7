package sitetest

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// InitCluster writes a registry's configuration into a directory named after its country, and returns the URLs of its nodes n1,
// n2 and so on. The recovery window is one second, so that tests can erase and move passports.
func (s *Site) InitCluster(country string, nodeCount int) (urls []string) {
	s.T.Helper()
	line := fmt.Sprintf("cluster init --dir %s --country %[1]s --log-host %[1]s.example --recovery-window 1s", country)
	for i := range nodeCount {
		public := s.FreeAddress()
		line += fmt.Sprintf(" --node n%d=%s,%s", i+1, s.FreeAddress(), public)
		urls = append(urls, "http://"+public)
	}

	s.Run("%s", line)
	s.Registries[country] = urls[0]
	return urls
}

// StartNode starts a node, such as xa/n1.
func (s *Site) StartNode(nodeDir string) {
	s.T.Helper()
	s.StartServer(nodeDir, "serve --config %s/node.yaml --min-free 32MiB", nodeDir)
}

// StartSingleNode bootstraps a one-node registry for the country xa, starts it, and directs all commands to it.
func (s *Site) StartSingleNode() (url string) {
	s.T.Helper()
	url = s.InitCluster("xa", 1)[0]
	s.Env = append(s.Env, "DCANN_REGISTRY="+url)
	s.StartNode("xa/n1")
	s.AwaitResponseContaining(url+"/readyz", "")
	return url
}

// StartDevNode starts a node with --dev for the country "xz", with its data in the directory "registry". The site's later
// commands use that node, and verify its responses with trust.txt.
func (s *Site) StartDevNode() (node *Process, address string) {
	s.T.Helper()
	address = s.FreeAddressOn("127.0.0.1")
	node = s.NewServer("registry", "serve --dev --country xz --data registry --min-free 1MiB --http %s", address)
	s.Env = append(s.Env, "DCANN_REGISTRY="+node.StartAndAwaitReady())
	s.Accreditation = "registry/accreditation.pem"

	s.WriteFile("trust.txt", s.Run("trust --retry %v", Timeout)) // retries until the first checkpoint exists
	s.Env = append(s.Env, "DCANN_TRUST="+s.Path("trust.txt"))
	return node, address
}

// CreateKeyFiles makes the key file NAME.pem for each name.
func (s *Site) CreateKeyFiles(names ...string) {
	s.T.Helper()
	for _, name := range names {
		s.Run("key new --out %s.pem", name)
	}
}

// RegisterOrg creates and accredits an organisation. flagsFormat and args give additional flags for "org create". The keys are
// in NAME.pem and NAME-sign.pem.
func (s *Site) RegisterOrg(name, flagsFormat string, args ...any) (id string) {
	s.T.Helper()
	s.CreateKeyFiles(name, name+"-sign")
	id = s.Run("org create --rotation %s.pem --sign-key %[1]s-sign.pem %s", name, fmt.Sprintf(flagsFormat, args...))
	s.Accredit(id)
	return id
}

// Accredit makes an organisation active.
func (s *Site) Accredit(orgID string) {
	s.T.Helper()
	s.Run("org status --accreditation-key %s --status active %s", s.Accreditation, orgID)
}

// RegisterProvider registers and accredits a provider.
func (s *Site) RegisterProvider() (id string) {
	s.T.Helper()
	return s.RegisterOrg("vault", "--name Vault --role provider --endpoint https://vault.example/")
}

// RegisterCompany registers a company, and accredits it for a single use (purpose of processing).
func (s *Site) RegisterCompany() (id string) {
	s.T.Helper()
	return s.RegisterOrg("shop", "--name Shop --role recipient --domain shop.example "+
		"--use ServicePersonalisation:PurchasesAndSpendingHabit")
}

// PublicStrandFlags holds the "strand add" flags for a public strand of purchases.
const PublicStrandFlags = "--id purchases --path s/1 --visibility public --class PurchasesAndSpendingHabit"

// CreatePassportWithStrand creates a passport with a public strand that is not yet accepted.
func (s *Site) CreatePassportWithStrand(nodeURL, keyName, providerID string) (id string, strand registry.Digest) {
	s.CreateKeyFiles(keyName)
	id = s.Run("passport create --registry %s --rotation %s.pem", nodeURL, keyName)
	return id, registry.Digest(s.Run("strand add --registry %s --key %s.pem --provider %s %s %s",
		nodeURL, keyName, providerID, PublicStrandFlags, id))
}

// ClusterStatus returns the output of "dcann cluster status" on node n1.
func (s *Site) ClusterStatus() (o wire.Overview, err error) {
	out, err := s.TryRun("cluster status --admin unix:xa/n1/data/admin.sock -o json")
	return o, errors.Join(err, json.Unmarshal([]byte(out), &o))
}

// AwaitHealthy waits until all nodes are ready, and n1 reports them as healthy voters.
func (s *Site) AwaitHealthy(nodeURLs []string) {
	s.T.Helper()
	for _, url := range nodeURLs {
		s.AwaitResponseContaining(url+"/readyz", "")
	}
	s.RetryUntilOK(func() error {
		o, err := s.ClusterStatus()
		if len(o.Nodes) != len(nodeURLs) || slices.ContainsFunc(o.Nodes, func(n wire.NodeStatus) bool { return !n.Healthy || !n.Voter }) {
			return fmt.Errorf("%+v, %v: expected %d healthy voters", o, err, len(nodeURLs))
		}
		return err
	})
}

// TryMakeLeader returns nil if the named node is the leader. Otherwise it requests a leadership transfer and returns an error, so
// that the caller can poll.
func (s *Site) TryMakeLeader(nodeName string) error {
	if o, err := s.ClusterStatus(); err != nil || o.Leader == nodeName {
		return err
	}
	_, err := s.TryRun("cluster transfer --admin unix:xa/n1/data/admin.sock --to %s", nodeName)
	return errors.Join(fmt.Errorf("%s does not lead", nodeName), err)
}
