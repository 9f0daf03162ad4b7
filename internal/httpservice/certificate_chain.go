package httpservice

import (
	"bytes"
	"crypto/x509"
	"slices"
	"time"
)

// usedChain returns the chain that clients would use: cert, followed by its issuers from the "others" argument. If several chains
// are possible, it returns the one that expires last. The result omits certificates that clients ignore, such as an old
// intermediate or a cross-signed copy of a trusted root. If roots is nil, the system's roots are trusted.
func usedChain(cert *x509.Certificate, others []*x509.Certificate, roots *x509.CertPool) []*x509.Certificate {
	chain := []*x509.Certificate{cert}
	if len(others) == 0 || isIssuedBy(cert, cert) {
		return chain
	}
	if _, err := cert.Verify(x509.VerifyOptions{Roots: roots}); err == nil {
		return chain
	}

	var best []*x509.Certificate
	for _, issuer := range others {
		if !isIssuedBy(cert, issuer) {
			continue
		}
		rest := slices.DeleteFunc(slices.Clone(others), issuer.Equal)
		path := usedChain(issuer, rest, roots)
		if best == nil || chainExpiry(path).After(chainExpiry(best)) {
			best = path
		}
	}
	return append(chain, best...)
}

func isIssuedBy(cert, issuer *x509.Certificate) bool {
	return bytes.Equal(cert.RawIssuer, issuer.RawSubject) &&
		issuer.CheckSignature(cert.SignatureAlgorithm, cert.RawTBSCertificate, cert.Signature) == nil
}

// chainExpiry returns the earliest expiry time in a chain.
func chainExpiry(chain []*x509.Certificate) time.Time {
	byExpiry := func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) }
	return slices.MinFunc(chain, byExpiry).NotAfter
}
