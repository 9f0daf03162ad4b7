package pemfile

import (
	"crypto/x509"
	"time"
)

// maxExpiryNotice is how long before its end a certificate gets a warning, and so the alert DcannCertificateExpires.
const maxExpiryNotice = 14 * 24 * time.Hour

// Validity says that cert is not valid at now, or ends soon, in words that continue "the certificate". Otherwise warning is "".
//
// A short-lived certificate ends soon in the last quarter of its life, because automatic renewal usually leaves a third.
func Validity(cert *x509.Certificate, now time.Time) (warning string, valid bool) {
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

// HasExpired reports whether the end of a certificate's life, in RFC 3339, has passed. An end that is not known, "", has not.
func HasExpired(end string) bool {
	notAfter, err := time.Parse(time.RFC3339, end)
	return err == nil && time.Now().After(notAfter)
}
