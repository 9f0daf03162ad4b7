package jws

import (
	"bytes"
	"crypto/elliptic"
	"encoding/json/v2"
	"math/big"
	"slices"
)

// Normalize returns a compact JWS with its ES256 signature in low-S form. [Message.Verify] accepts only that form, but most JWT
// libraries produce the high-S form for half of their signatures. Both forms are equivalent, and the message's name does not
// change. In the input, the disclosures of an SD-JWT may follow the JWS.
//
// Call Normalize on a JWS received from its signer, and store the result. Do not call it on a JWS from a log or a proof, because
// the hashes in logs and proofs cover the exact signature.
//
// Input that has no high-S ES256 signature, including a malformed JWS, is returned unchanged. The input is never modified.
func Normalize(compactJWS []byte) []byte {
	compact, _, _ := bytes.Cut(compactJWS, []byte("~"))
	start := bytes.LastIndexByte(compact, '.') + 1
	if len(compact)-start != strictBase64.EncodedLen(SignatureLen) {
		return compactJWS
	}

	sig, err := appendBase64(nil, compact[start:])
	if err != nil || bytes.Compare(sig[32:], halfOrder) <= 0 || !namesES256(compact) {
		return compactJWS
	}

	r := new(big.Int).SetBytes(sig[:32])
	s := new(big.Int).SetBytes(sig[32:])
	if s.Cmp(elliptic.P256().Params().N) >= 0 { // s is out of range, so the signature is invalid in both forms
		return compactJWS
	}
	return slices.Concat(compactJWS[:start], []byte(EncodeBase64(lowS(r, s))), compactJWS[len(compact):])
}

// namesES256 reports whether the header of a compact JWS has the algorithm ES256. It ignores the other members.
func namesES256(compact []byte) bool {
	encoded, _, _ := bytes.Cut(compact, []byte("."))
	raw, err := appendBase64(nil, encoded)
	if err != nil {
		return false
	}

	var header struct {
		Alg Algorithm `json:"alg"`
	}
	return json.Unmarshal(raw, &header) == nil && header.Alg == ES256
}
