package peer

import (
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"slices"
	"time"
)

// Certificate describes a node's certificate and the authorities that the node trusts, by their SHA-256 fingerprints in hex.
type Certificate struct {
	Fingerprint string
	Expires     string // RFC 3339; of the first certificate in the chain to expire
	Authority   string // at the end of the chain
	Trusted     []string
}

// Certificate describes the files that are in use.
func (m *Mesh) Certificate() Certificate { return m.identity.Load().summary }

// Certificate describes the files as they are on disk. The error is that of CheckFiles.
func (c Config) Certificate() (Certificate, error) {
	id, err := c.load(time.Now())
	if err != nil {
		return Certificate{}, err
	}
	return id.summary, nil
}

func summarize(chains [][]*x509.Certificate, caPEM []byte) Certificate {
	chain := chains[0]
	summary := Certificate{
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
