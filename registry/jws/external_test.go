package jws

import (
	"bytes"
	"crypto/elliptic"
	"errors"
	"io"
	"math/big"
	"testing"
)

func mustGenerate(t *testing.T, alg Algorithm) PrivateKey {
	t.Helper()
	key, err := GenerateKey(alg)
	if err != nil {
		t.Fatal(err)
	}
	return key
}

func TestExternalKeyReturnsOnlyValidSignatures(t *testing.T) {
	ed := mustGenerate(t, Ed25519)
	p256 := mustGenerate(t, ES256)
	withHighS := func(input []byte) ([]byte, error) {
		sig, err := p256.Sign(input)
		s := new(big.Int).SetBytes(sig[32:])
		s.Sub(elliptic.P256().Params().N, s).FillBytes(sig[32:])
		return sig, err
	}
	answer := func(sig []byte, err error) func([]byte) ([]byte, error) {
		return func([]byte) ([]byte, error) { return sig, err }
	}

	for _, c := range []struct {
		name string
		key  PrivateKey
		sign func([]byte) ([]byte, error)
		want error
	}{
		{"Ed25519", ed, ed.Sign, nil},
		{"P-256", p256, p256.Sign, nil},
		{"high s", p256, withHighS, nil},
		{"another key", ed, mustGenerate(t, Ed25519).Sign, ErrExternalSigner},
		{"short signature", p256, answer([]byte{1}, nil), ErrExternalSigner},
		{"s above the order", p256, answer(bytes.Repeat([]byte{0xff}, SignatureLen), nil), ErrExternalSigner},
		{"outage", ed, answer(nil, io.EOF), ErrExternalSigner},
		{"refused input", ed, answer(nil, &Error{TooLarge, "too large"}), TooLarge},
	} {
		t.Run(c.name, func(t *testing.T) {
			input := []byte("input")
			sig, err := ExternalKey(c.key.Public(), c.sign).Sign(input)
			if err == nil {
				err = c.key.Public().Verify(input, sig)
			}
			if !errors.Is(err, c.want) {
				t.Errorf("got the error %v, want %v", err, c.want)
			}
		})
	}
}

func TestExternalKeyCannotBeExportedAsPEM(t *testing.T) {
	key := mustGenerate(t, Ed25519)
	if _, err := ExternalKey(key.Public(), key.Sign).PEM(); !errors.Is(err, Invalid) {
		t.Errorf("got the error %v, want the kind Invalid", err)
	}
}
