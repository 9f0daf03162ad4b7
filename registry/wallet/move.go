package wallet

import (
	"bytes"
	"slices"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/proof"
)

// Transfer returns a draft that begins a move to another country. A stronger key can undo the transfer within the recovery
// window. Once the window has passed, complete the move with FetchClosing and Closing.Arrival.
func Transfer(history *registry.Replay, destination registry.Country) *Draft {
	d := Update(history)
	d.Act = registry.Transfer
	d.To = destination
	return d
}

// Closing is the source registry's bundle for a passport that it has closed for a move. The destination verifies it.
type Closing struct {
	Bundle *proof.Bundle
	Pages  []byte
}

// FetchClosing fetches a Closing that includes the given private strands. Strands that the passport no longer lists are not
// revealed to the source. The function "fetch" must call client.Client.Bundle for the passport. An error from "fetch" is returned
// unchanged.
func FetchClosing(privateStrands []registry.Disclosure,
	fetch func(proof.Query) (*proof.Bundle, []byte, error)) (c Closing, err error) {
	c.Bundle, c.Pages, err = fetch(proof.Query{})
	if err != nil || len(c.Bundle.Record.Entries) == 0 {
		return c, err
	}
	entries := c.Bundle.Record.Entries
	transfer, _ := registry.ReplayOperation([]byte(entries[len(entries)-1].JWS + "~"))
	privateStrands = slices.DeleteFunc(slices.Clone(privateStrands), func(d registry.Disclosure) bool {
		return transfer == nil || transfer.Record == nil || !slices.Contains(transfer.Record.Strands, d.Digest)
	})
	if len(privateStrands) > 0 {
		c.Bundle, c.Pages, err = fetch(proof.Query{Disclosures: privateStrands})
	}
	return c, err
}

// LeaveBehind removes the providers' statements about these strands from c.Pages, to keep the strands private. The destination
// logs each statement in c.Pages as a leaf right after the arrival. Anybody who knows the passport's identifier can then tell
// from each such leaf that the passport has a strand.
func (c *Closing) LeaveBehind(strands []registry.Disclosure) error {
	at := bytes.LastIndexByte(bytes.TrimSpace(c.Pages), '\n') + 1
	last, err := proof.ParseBundle(c.Pages[at:])
	if err != nil {
		return err
	}

	for i, s := range last.Strands {
		if slices.ContainsFunc(strands, func(d registry.Disclosure) bool { return d.Text == s.Disclosure }) {
			last.Strands[i].Last = nil
			last.Strands[i].Chain = nil
		}
	}
	c.Pages = append(c.Pages[:at], last.JSON()...)
	return nil
}

// Arrival signs the arrival statement, which is submitted to the destination with c.Pages. The key must be one of the transfer's
// rotation keys.
func (c Closing) Arrival(rotationKey jws.Signer, source registry.Country, now time.Time) (string, error) {
	m, err := registry.ArrivalContent{Sub: c.Bundle.Record.ID, From: source, Seal: registry.DigestOf(c.Bundle.Seal.Root),
		Iat: now.Unix()}.Sign(rotationKey)
	return m.Compact(), err
}
