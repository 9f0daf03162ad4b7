package vault

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"hash"
	"io"
	"net/http"
	"strings"
	"sync"

	"github.com/dcann/dcann/registry/grant"
)

// File headers that a gate supports in addition to those of any web server.
const (
	HeaderDigest   = "Repr-Digest"    // RFC 9530, with sha-256
	HeaderModified = "Dcann-Modified" // the modification time that the holder sets, in RFC 3339 format
	// HeaderSpelling, with the value "any", lets a write also match a name that differs only in Unicode normalisation.
	HeaderSpelling = "Dcann-Spelling"
)

// FormatDigest returns the value of HeaderDigest for a SHA-256.
func FormatDigest(sha256Sum []byte) string {
	return "sha-256=:" + base64.StdEncoding.EncodeToString(sha256Sum) + ":"
}

// ParseDigest returns the SHA-256 in HeaderDigest, or nil if there is none. It ignores other algorithms. The error's reason is
// Invalid.
func ParseDigest(header http.Header) (sum []byte, err error) {
	for member := range strings.SplitSeq(strings.Join(header.Values(HeaderDigest), ","), ",") {
		member, _, _ = strings.Cut(member, ";")
		algorithm, value, _ := strings.Cut(strings.TrimSpace(member), "=")
		if !strings.EqualFold(algorithm, "sha-256") {
			continue
		}
		sum, err = base64.RawStdEncoding.DecodeString(strings.TrimRight(strings.Trim(value, ":"), "="))
		if err != nil || len(sum) != sha256.Size {
			return nil, grant.Errorf(Invalid, "%s: expected sha-256=:BASE64: with the 32 bytes of a SHA-256", HeaderDigest)
		}
	}
	return sum, nil
}

// CheckBody wraps the body of a GET response so that the content is checked against HeaderDigest as it is read. On a mismatch,
// the last read fails with Damaged instead of returning the final bytes. Partial responses and those without a digest are not
// checked. The given name identifies the file in the error.
func CheckBody(response *http.Response, fileName string) {
	want, err := ParseDigest(response.Header)
	whole := response.StatusCode == http.StatusOK && response.Header.Get("Content-Encoding") == ""
	if whole && (want != nil || err != nil) {
		response.Body = &checkedBody{ReadCloser: response.Body, name: fileName, want: want, left: response.ContentLength,
			hash: sha256.New()}
	}
}

// lockedHash hashes a request body. It needs a lock because a transport may still read the body after the response has arrived.
type lockedHash struct {
	mu   sync.Mutex
	hash hash.Hash
}

func (h *lockedHash) Write(p []byte) (int, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.hash.Write(p)
}

func (h *lockedHash) sum() []byte {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.hash.Sum(nil)
}

type checkedBody struct {
	io.ReadCloser
	name string
	want []byte
	left int64 // bytes still expected; negative if unknown
	hash hash.Hash
}

func (b *checkedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	b.hash.Write(p[:n])
	b.left -= int64(n)
	if (b.left == 0 || err == io.EOF) && !bytes.Equal(b.hash.Sum(nil), b.want) {
		return 0, grant.Errorf(Damaged, "the file %q is damaged: "+
			"the download does not match the digest with which it was stored. If that happens again, tell the vault's provider",
			b.name)
	}
	return n, err
}
