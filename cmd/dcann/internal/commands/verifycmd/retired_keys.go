package verifycmd

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/mod/sumdb/note"

	"github.com/dcann/dcann/registry/proof"
)

// unlistedSigner describes the key that signed a bundle, if verification failed because the trust file does not list that key.
// Otherwise it returns "". The key may simply have been retired since the bundle was made, but it must stay untrusted: a thief
// with the key could put any date in a bundle.
func unlistedSigner(b *proof.Bundle, trust *proof.Trust, refusal error) string {
	checkpoint, err := b.Checkpoint()
	if err != nil {
		return ""
	}

	var listed []string
	for _, log := range trust.Logs() {
		if log.Country == b.Country() {
			listed = append(listed, log.Keys...)
		}
	}
	if len(listed) == 0 { // the trust file is for another country
		return ""
	}
	for _, witness := range trust.Witnesses(checkpoint.Origin) {
		listed = append(listed, witness.Key)
	}

	for _, signature := range signaturesOf(checkpoint) {
		id := fmt.Sprintf("%s+%08x", signature.Name, signature.Hash)
		if slices.ContainsFunc(listed, func(key string) bool { return strings.HasPrefix(key, id+"+") }) {
			continue
		}

		if signature.Name == checkpoint.Origin {
			return fmt.Sprintf("the checkpoint key %.100q", id)
		}
		if errors.Is(refusal, proof.ErrNoQuorum) {
			return fmt.Sprintf("the witness key %.100q", id)
		}
	}
	return ""
}

// signaturesOf returns the signatures that a checkpoint claims to have. It verifies none.
func signaturesOf(checkpoint proof.Checkpoint) []note.Signature {
	_, err := note.Open([]byte(checkpoint.Note), note.VerifierList())
	if unverified, ok := errors.AsType[*note.UnverifiedNoteError](err); ok {
		return unverified.Note.UnverifiedSigs
	}
	return nil
}
