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

// The headers of a file beside those of any web server.
const (
	HeaderDigest   = "Repr-Digest"    // RFC 9530, with sha-256
	HeaderModified = "Dcann-Modified" // RFC 3339: the time that the holder gives a file
	HeaderSpelling = "Dcann-Spelling" // "any": a write also means the file whose name differs only in Unicode normalisation
)

// FormatDigest returns the value of HeaderDigest for a SHA-256.
func FormatDigest(sum []byte) string {
	return "sha-256=:" + base64.StdEncoding.EncodeToString(sum) + ":"
}

// ParseDigest returns the SHA-256 in HeaderDigest, or nil if there is none. It ignores other algorithms. The reason
// of an error is Invalid.
func ParseDigest(h http.Header) (sum []byte, err error) {
	for member := range strings.SplitSeq(strings.Join(h.Values(HeaderDigest), ","), ",") {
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

// CheckBody makes the body of the answer to a GET fail with Damaged, in place of its last bytes, unless it has the
// digest in HeaderDigest. It leaves a partial answer, and one without a digest, as it is. name is for the message.
func CheckBody(answer *http.Response, name string) {
	want, err := ParseDigest(answer.Header)
	whole := answer.StatusCode == http.StatusOK && answer.Header.Get("Content-Encoding") == ""
	if whole && (want != nil || err != nil) {
		answer.Body = &checkedBody{ReadCloser: answer.Body, name: name, want: want, left: answer.ContentLength, hash: sha256.New()}
	}
}

// lockedHash hashes a request's body, which a transport may still read after the answer has come.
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
	left int64 // negative if unknown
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
