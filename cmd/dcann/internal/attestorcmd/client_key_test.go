package attestorcmd

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry/jws"
)

func TestClientKeys(t *testing.T) {
	rsaKey := func(bits int) string {
		der := rogue.Must(x509.MarshalPKCS8PrivateKey(rogue.Must(rsa.GenerateKey(rand.Reader, bits))))
		return string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}))
	}
	strong, own := rsaKey(2048), string(rogue.Must(rogue.Must(jws.GenerateKey(jws.Ed25519)).PEM()))
	for _, c := range []struct {
		text string
		mode os.FileMode
		want string
	}{
		{strong, 0o600, "*rsa.PrivateKey <nil>"},
		{"\uFEFF" + strings.ReplaceAll(strong, "\n", "\r\n"), 0o600, "*rsa.PrivateKey <nil>"},
		{own, 0o600, "ed25519.PrivateKey <nil>"},
		{rsaKey(1024), 0o600, "expected at least 2048"},
		{strong, 0o644, "others can read it"},
		{own, 0o644, "others can read it"},
		{"a secret\n", 0o600, "key file"},
	} {
		file := filepath.Join(t.TempDir(), "client.pem")
		if os.WriteFile(file, []byte(c.text), c.mode) != nil || os.Chmod(file, c.mode) != nil {
			t.Fatal("cannot write", file)
		}
		key, err := readClientKey(new(cli.Session).Keyring(), file)
		if got := fmt.Sprintf("%T %v", key, err); !strings.Contains(got, c.want) {
			t.Errorf("%s: expected %s", got, c.want)
		}
	}
}
