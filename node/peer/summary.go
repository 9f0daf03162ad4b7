package peer

import (
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"slices"
	"time"

	"github.com/dcann/dcann/registry/wire"
)

// CertificateSummary returns a summary of the node certificate and CAs that are in use.
func (m *Mesh) CertificateSummary() wire.NodeCertificate { return m.identity.Load().summary }

// ReadCertificateSummary returns a summary of the node certificate and CAs in the files on disk. It returns the same errors as
// CheckCertificateFiles.
func (c Config) ReadCertificateSummary() (wire.NodeCertificate, error) {
	id, err := c.load(time.Now())
	if err != nil {
		return wire.NodeCertificate{}, err
	}
	return id.summary, nil
}

func summarize(chains [][]*x509.Certificate, caPEM []byte) wire.NodeCertificate {
	chain := chains[0]
	summary := wire.NodeCertificate{
		Fingerprint: fingerprint(chain[0].Raw),
		Expires:     firstToExpire(chains).NotAfter.UTC().Format(time.RFC3339),
		Authority:   fingerprint(chain[len(chain)-1].Raw),
	}

	for block, rest := pem.Decode(caPEM); block != nil; block, rest = pem.Decode(rest) {
		if block.Type == "CERTIFICATE" {
			summary.Trusted = append(summary.Trusted, fingerprint(block.Bytes))
		}
	}
	slices.Sort(summary.Trusted)
	return summary
}

func fingerprint(der []byte) string {
	sum := sha256.Sum256(der)
	return hex.EncodeToString(sum[:])
}
