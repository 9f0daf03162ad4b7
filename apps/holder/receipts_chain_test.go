package holder

import (
	"errors"
	"fmt"
	"testing"

	"github.com/dcann/dcann/apps/holder/lifecycle"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/wallet"
)

// receiptAfter returns a receipt with sequence number seq, whose predecessor is receipt number prev.
func receiptAfter(prev, seq uint64, event grant.Event) *grant.Receipt {
	return &grant.Receipt{
		Name:           grant.Name(fmt.Sprint(seq)),
		ReceiptContent: grant.ReceiptContent{Seq: seq, Prev: grant.Name(fmt.Sprint(prev)), Event: event},
	}
}

// A gap in a grant's receipts may hide an access, so it is an error. If the vault has lost the receipts or is unreachable, the
// gap causes only a warning.
func TestReceiptGapIsAnErrorUnlessVaultLostData(t *testing.T) {
	granted := &grant.Receipt{Name: "0", ReceiptContent: grant.ReceiptContent{Event: grant.EventGranted}}
	read1 := receiptAfter(0, 1, grant.EventRead)
	read2 := receiptAfter(1, 2, grant.EventRead)
	revoked1 := receiptAfter(0, 1, grant.EventRevoked)

	// A "restored" receipt names the last receipt in the backup. So a restore to receipt 0 explains the loss of receipt 1, but a
	// restore to receipt 2 does not.
	restoredTo0 := receiptAfter(0, 9, grant.EventRestored)
	restoredTo2 := receiptAfter(2, 9, grant.EventRestored)

	type chain = []*grant.Receipt
	for name, tc := range map[string]struct {
		held        string // the grant's status at its vault
		receipts    chain
		wantFault   bool
		wantWarning bool
	}{
		"complete":                  {held: vault.Live, receipts: chain{granted, read1, read2}},
		"gap":                       {held: vault.Live, receipts: chain{granted, read2}, wantFault: true},
		"gap, vault unreachable":    {held: lifecycle.Unknown, receipts: chain{granted, read2}, wantWarning: true},
		"gap, lost in a restore":    {held: vault.Live, receipts: chain{granted, read2, restoredTo0}, wantWarning: true},
		"gap, but in the backup":    {held: vault.Live, receipts: chain{granted, read2, restoredTo2}, wantFault: true},
		"no start":                  {held: vault.Live, receipts: chain{read1}, wantFault: true},
		"no start, grant lost":      {held: lifecycle.Missing, receipts: chain{read1}, wantWarning: true},
		"read after the revocation": {held: lifecycle.Missing, receipts: chain{granted, revoked1, read2}, wantFault: true},
	} {
		warned := false
		device := &Device{Wallet: &wallet.Wallet{Say: func(string, ...any) { warned = true }}}
		receipts := &Receipts{device: device}

		err := receipts.checkChain(&Grant{held: tc.held, receipts: tc.receipts})
		if errors.Is(err, registry.Unverifiable) != tc.wantFault {
			t.Errorf("%s: got %v, want a fault: %t", name, err, tc.wantFault)
		}
		if warned != tc.wantWarning {
			t.Errorf("%s: got a warning: %t, want %t", name, warned, tc.wantWarning)
		}
	}
}
