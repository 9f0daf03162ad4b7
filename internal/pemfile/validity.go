package pemfile

import (
	"crypto/x509"
	"time"
)

// maxExpiryNotice is the longest advance warning that ValidityAt gives of a certificate's expiry. The warning fires the alert
// DcannCertificateExpires.
const maxExpiryNotice = 14 * 24 * time.Hour

// ValidityAt reports whether cert is valid at the given time. It also returns a warning if the certificate is invalid or
// expires soon. The warning completes a sentence that begins with "the certificate".
//
// A short-lived certificate gets the warning only in the last quarter of its lifetime, because automatic renewal usually happens
// when a third of the lifetime is left.
func ValidityAt(cert *x509.Certificate, now time.Time) (warning string, valid bool) {
	end := cert.NotAfter.UTC().Format(time.RFC3339)
	notice := min(maxExpiryNotice, cert.NotAfter.Sub(cert.NotBefore)/4)

	switch {
	case now.After(cert.NotAfter):
		return "expired on " + end, false
	case now.Before(cert.NotBefore):
		return "is valid only from " + cert.NotBefore.UTC().Format(time.RFC3339) + ", which this machine's clock has not reached", false
	case cert.NotAfter.Sub(now) < notice:
		return "expires on " + end, true
	}
	return "", true
}

// HasExpired reports whether a certificate's expiry time, given in RFC 3339, has passed. It returns false for "" (unknown).
func HasExpired(expiryRFC3339 string) bool {
	notAfter, err := time.Parse(time.RFC3339, expiryRFC3339)
	return err == nil && time.Now().After(notAfter)
}
