package input

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"io"
	"regexp"
	"unicode/utf8"

	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/proof"
)

// ReadTrustFile reads a trust file without parsing it. It normalises all whitespace. That is safe because tokens in a trust file
// never contain whitespace.
func ReadTrustFile(path string) ([]byte, error) {
	text, err := ReadFile(path, proof.MaxTrust)
	if err != nil {
		return nil, err
	}

	var spaced []byte
	for line := range bytes.Lines(text) {
		if !utf8.Valid(line) {
			line = bytes.ReplaceAll(line, []byte("\xa0"), []byte(" ")) // the no-break space of Windows-1252
		}
		spaced = append(spaced, line...)
	}
	if err := CheckUTF8(commentLine.ReplaceAll(spaced, nil)); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return NormaliseSpaces(text), nil
}

var commentLine = regexp.MustCompile(`(?m)^[ \t]*#.*`)

// ReadSignedStatement reads a file with one signed statement, which may have been broken into lines or put in quotes.
func ReadSignedStatement(path string) ([]byte, error) {
	text, err := ReadFile(path, 2*registry.MaxStatement)
	text = jws.Normalize([]byte(CleanToken(string(text))))
	if len(text) == 0 && err == nil {
		err = fmt.Errorf("%s is empty: expected a signed statement", path)
	}
	return text, err
}

// ReadJSONFile reads a file and cleans it up with [NormaliseJSON]. Strings are not modified, so signed values stay valid.
func ReadJSONFile(path string, maxBytes int) ([]byte, error) {
	text, err := ReadFile(path, maxBytes)
	if err != nil {
		return nil, err
	}
	if text, err = NormaliseJSON(text); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return text, nil
}

// CertificatesToPEM converts the content of a certificate or key file to clean PEM. It also accepts DER certificates, which
// Windows exports.
func CertificatesToPEM(content []byte, fileName string) (pemText []byte, err error) {
	if certificates, err := x509.ParseCertificates(content); err == nil {
		for _, c := range certificates {
			pemText = append(pemText, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw})...)
		}
		return pemText, nil
	}
	text, err := DecodeText(content, fileName)
	return CleanPEM(text), err
}

// ReadLimited reads r without any clean-up, and fails if it has more than maxBytes bytes. Its errors are usage errors.
func ReadLimited(r io.Reader, sourceName string, maxBytes int) ([]byte, error) {
	text, err := io.ReadAll(io.LimitReader(r, int64(maxBytes)+1))
	if err == nil && len(text) > maxBytes {
		err = fmt.Errorf("%s is too long: expected at most %d bytes", sourceName, maxBytes)
	}
	if err != nil {
		return nil, errtag.Usage(err)
	}
	return text, nil
}
