package peer

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"slices"
	"time"
)

const (
	// AuthorityValidity is how long the certificate of a new CertificateAuthority is valid: about ten years.
	AuthorityValidity = 10 * 365 * 24 * time.Hour
	// backdate is how far a certificate's validity begins in the past, for nodes whose clocks are slow.
	backdate = 5 * time.Minute
)

// CertificateAuthority is the certificate authority for the nodes of one registry. Anybody who has its key can issue a certificate
// that the registry's nodes accept. All keys are P-256. Safe for concurrent use.
type CertificateAuthority struct {
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
}

// NewCertificateAuthority creates a CA with a new key. Its certificate is valid for AuthorityValidity from now.
func NewCertificateAuthority(commonName string, now time.Time) (*CertificateAuthority, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}

	template := &x509.Certificate{
		Subject:               pkix.Name{CommonName: commonName},
		NotBefore:             now.Add(-backdate),
		NotAfter:              now.Add(AuthorityValidity),
		KeyUsage:              x509.KeyUsageCertSign | x509.KeyUsageCRLSign,
		IsCA:                  true,
		BasicConstraintsValid: true,
		MaxPathLenZero:        true, // no intermediate CAs
	}
	cert, err := sign(template, template, key, key)
	if err != nil {
		return nil, fmt.Errorf("certificate authority %q: %w", commonName, err)
	}
	return &CertificateAuthority{cert: cert, key: key}, nil
}

// LoadCertificateAuthority parses the output of CertificateAuthority.PEM. If certsPEM holds several CAs' certificates, it uses
// the one that matches the key.
func LoadCertificateAuthority(certsPEM, keyPEM []byte) (*CertificateAuthority, error) {
	certs, err := parseCerts(certsPEM)
	if err != nil {
		return nil, fmt.Errorf("certificate authority: %w", err)
	}

	for _, cert := range certs {
		var pair tls.Certificate
		pair, err = tls.X509KeyPair(certToPEM(cert), keyPEM)
		if err != nil {
			continue
		}
		if !cert.IsCA {
			return nil, fmt.Errorf("certificate authority: the certificate of %q is not a CA certificate", cert.Subject.CommonName)
		}
		key, ok := pair.PrivateKey.(*ecdsa.PrivateKey)
		if !ok {
			return nil, errors.New("certificate authority: expected an ECDSA key")
		}
		return &CertificateAuthority{cert: cert, key: key}, nil
	}
	return nil, fmt.Errorf("certificate authority: none of the %d certificates matches the authority's private key: %w",
		len(certs), err)
}

// HasIssued reports whether this CA signed the first certificate in certPEM.
func (a *CertificateAuthority) HasIssued(certPEM []byte) (bool, error) {
	certs, err := parseCerts(certPEM)
	if err != nil {
		return false, err
	}
	return certs[0].CheckSignatureFrom(a.cert) == nil, nil
}

// ExpiresAt returns when the CA certificate expires. No certificate that the CA issues expires later.
func (a *CertificateAuthority) ExpiresAt() time.Time { return a.cert.NotAfter }

// parseCerts reads the certificates in text. It returns an error if there is none.
func parseCerts(text []byte) ([]*x509.Certificate, error) {
	var certs []*x509.Certificate
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if block.Type != "CERTIFICATE" {
			return nil, fmt.Errorf("a PEM block is a %.40q: expected a CERTIFICATE", block.Type)
		}
		cert, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, err
		}
		certs = append(certs, cert)
	}
	if len(certs) == 0 {
		return nil, errors.New("no certificate found: expected PEM")
	}
	return certs, nil
}

// PEM returns the certificate and the private key (PKCS #8) as PEM. Every node gets the certificate as its CA
// file; no node gets the key.
func (a *CertificateAuthority) PEM() (certPEM, keyPEM []byte, err error) {
	if keyPEM, err = keyToPEM(a.key); err != nil {
		return nil, nil, err
	}
	return certToPEM(a.cert), keyPEM, nil
}

// IssueCertificate creates a key and a certificate for the named node, both as PEM. The certificate allows server and client
// authentication. Its first DNS name is the node's name. Each host is added as a further DNS name, or as an IP address.
//
// The certificate is valid for the given duration from now, but it never outlives the authority's own certificate.
func (a *CertificateAuthority) IssueCertificate(nodeName string, hosts []string, now time.Time, validity time.Duration) (certPEM, keyPEM []byte, err error) {
	if err := checkName(nodeName); err != nil {
		return nil, nil, err
	}

	notBefore := now.Add(-backdate)
	notAfter := now.Add(validity)
	if notBefore.Before(a.cert.NotBefore) {
		notBefore = a.cert.NotBefore
	}
	if notAfter.After(a.cert.NotAfter) {
		notAfter = a.cert.NotAfter
	}
	if !notAfter.After(now) {
		return nil, nil, fmt.Errorf("certificate for %s would expire on %s, "+
			"before it becomes valid (the authority's certificate expires on %s)",
			nodeName, notAfter.UTC().Format(time.RFC3339), a.cert.NotAfter.UTC().Format(time.RFC3339))
	}

	template := &x509.Certificate{
		Subject:     pkix.Name{CommonName: nodeName},
		DNSNames:    []string{nodeName},
		NotBefore:   notBefore,
		NotAfter:    notAfter,
		KeyUsage:    x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	for _, host := range hosts {
		if ip := net.ParseIP(host); ip != nil {
			template.IPAddresses = append(template.IPAddresses, ip)
		} else if !slices.Contains(template.DNSNames, host) {
			template.DNSNames = append(template.DNSNames, host)
		}
	}

	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, err
	}
	cert, err := sign(template, a.cert, key, a.key)
	if err != nil {
		return nil, nil, fmt.Errorf("certificate for %s: %w", nodeName, err)
	}
	if keyPEM, err = keyToPEM(key); err != nil {
		return nil, nil, err
	}
	return certToPEM(cert), keyPEM, nil
}

// sign creates a certificate for key, signed with signer. crypto/x509 picks a random serial number.
func sign(template, parent *x509.Certificate, key, signer *ecdsa.PrivateKey) (*x509.Certificate, error) {
	der, err := x509.CreateCertificate(rand.Reader, template, parent, key.Public(), signer)
	if err != nil {
		return nil, err
	}
	return x509.ParseCertificate(der)
}

func certToPEM(cert *x509.Certificate) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert.Raw})
}

func keyToPEM(key *ecdsa.PrivateKey) ([]byte, error) {
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, err
	}
	return pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), nil
}
