package attestorcmd

import (
	"crypto"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"os"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/keyring"
)

// readClientKey reads the key for private_key_jwt client authentication. It accepts a key made by "dcann key new". It also
// accepts an RSA key, because some identity providers require RSA.
func readClientKey(ring *keyring.Keyring, file string) (crypto.Signer, error) {
	text, _ := program.ReadTextFile(file, 16<<10) // ReadKey below reports read errors
	if key, isRSA := parseKey(text).(*rsa.PrivateKey); isRSA {
		if key.N.BitLen() < 2048 {
			return nil, fmt.Errorf("the RSA key in %s has %d bits: expected at least 2048", file, key.N.BitLen())
		}
		if info, err := os.Stat(file); err == nil && info.Mode().Perm()&0o007 != 0 {
			return nil, fmt.Errorf("key file %s has mode %04o: others can read it; expected 0600 (chmod 600 %[1]s)", file,
				info.Mode().Perm())
		}
		return key, nil
	}

	key, err := ring.ReadPrivateKey(file)
	if err == nil {
		text, err = key.PEM()
	}
	return parseKey(text), err
}

// parseKey returns the first private key in the PEM text, or nil. It skips other blocks, such as certificates.
func parseKey(text []byte) crypto.Signer {
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if key, err := x509.ParsePKCS1PrivateKey(block.Bytes); err == nil {
			return key
		}
		key, _ := x509.ParsePKCS8PrivateKey(block.Bytes)
		if signer, ok := key.(crypto.Signer); ok {
			return signer
		}
	}
	return nil
}
