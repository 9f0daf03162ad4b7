package provision

import (
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/node/peer"
	"github.com/dcann/dcann/registry/wire"
)

// ReadNodeCertificates returns the certificate of each node in a cluster directory, keyed by node name. It does not need the CA's
// private key.
func ReadNodeCertificates(deps Dependencies, clusterDir string) (map[string]wire.NodeCertificate, error) {
	paths, err := nodeFilesIn(clusterDir)
	if err != nil {
		return nil, err
	}

	stored := map[string]wire.NodeCertificate{}
	for _, path := range paths {
		c, err := deps.ReadConfig(path)
		if err != nil {
			return nil, err
		}
		certificate, err := peer.Config{Name: c.Name, Cert: c.NodeCert, Key: c.NodeKey, CA: c.NodeCA}.ReadCertificateSummary()
		if err != nil {
			return nil, errtag.Usage(err)
		}
		stored[c.Name] = certificate
	}
	return stored, nil
}
