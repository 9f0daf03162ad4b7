//go:build e2e

package javascript

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/hkdf"
	"crypto/sha256"
	"fmt"
	"math/big"
	"os/exec"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/scripts/e2e"
)

// Given a passkey's secret, the browser wallet and deriveGrantKey must derive the same grant key. The script gets 256 pairs of
// the form SECRET=KEY. That is enough pairs for some of the derived numbers to begin with a zero byte.
func TestBrowserWalletDerivesSameGrantKeyAsGo(t *testing.T) {
	testkit.SkipIfShort(t)
	t.Parallel()
	documented := deriveGrantKey(bytes.Repeat([]byte{7}, 32))
	if !strings.Contains(e2e.ReadFile(t, "apps/FORMAT.md"), string(documented)) {
		t.Errorf("FORMAT.md lacks the P-256 key of the vector, %s", documented)
	}

	args := []string{"apps/webwallet/test/grant-key.mjs"}
	for b := range 256 {
		secret := bytes.Repeat([]byte{byte(b)}, 32)
		args = append(args, fmt.Sprintf("%x=%s", secret, deriveGrantKey(secret)))
	}
	proc.Output(t, exec.Command(testkit.ToolPath(t, "node"), args...))
}

// deriveGrantKey follows apps/FORMAT.md, "Keys from a passkey".
func deriveGrantKey(secret []byte) jws.Multikey {
	one := big.NewInt(1)
	derived := rogue.Must(hkdf.Key(sha256.New, secret, []byte("dcann-wallet-v1"), "grant-p256", 48))
	scalar := new(big.Int).SetBytes(derived)
	scalar.Mod(scalar, new(big.Int).Sub(elliptic.P256().Params().N, one))
	scalar.Add(scalar, one)

	key := rogue.Must(ecdsa.ParseRawPrivateKey(elliptic.P256(), scalar.FillBytes(make([]byte, 32))))
	return rogue.Must(jws.NewPublicKey(key.Public())).Multikey()
}
