package repair

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/proof"
)

func keyOf(name string) jws.PrivateKey { return testkit.SeededKey(testkit.KeySeed(name)) }

// withKeys returns a copy of the provider's record with the named rotation keys, strongest first.
func withKeys(r *rogue.Registry, names ...string) *registry.Record {
	record := r.HeadOperation(r.Vault).Record.Clone()
	record.Rotation = nil
	for _, name := range names {
		record.Rotation = append(record.Rotation, keyOf(name).Public().Multikey())
	}
	return record
}

// The function play applies a comma-separated list of changes to the provider's record. Each change has the form "SIGNER ACTION".
func play(t *testing.T, r *rogue.Registry, changes string) {
	for change := range strings.SplitSeq(changes, ", ") {
		r.Skew += 2 * time.Second
		signer, action, _ := strings.Cut(change, " ")
		switch action {
		case "":
		case "updates":
			r.SignAndAppendOperation(keyOf(signer), registry.Content{ID: r.Vault, Act: registry.Update, Record: r.HeadOperation(r.Vault).Record})
		case "removes phone":
			r.SignAndAppendOperation(keyOf(signer), registry.Content{ID: r.Vault, Act: registry.Update, Record: withKeys(r, "sheet", "laptop")})
		case "deactivates":
			r.SignAndAppendOperation(keyOf(signer), registry.Content{ID: r.Vault, Act: registry.Deactivate})
		case "suspends":
			r.SetOrgStatus(r.Vault, registry.OrgSuspended, 1)
		case "revokes":
			r.SetOrgStatus(r.Vault, registry.OrgRevoked, 1)
		case "raises epoch":
			r.SetOrgStatus(r.Vault, registry.OrgActive, 2)
		default:
			t.Fatalf("unknown change %q", change)
		}
	}
}

func proveProvider(t *testing.T, r *rogue.Registry) (*proof.Subject, proof.Checkpoint) {
	t.Helper()
	trust := rogue.Must(proof.ParseTrust([]byte("log " + r.VerifierKey() + "\nquorum none\n")))
	answer, err := proof.Verify(r.SealAndSnapshot().RecordBundle(r.Vault, proof.Query{}), trust, nil, time.Now().Add(r.Skew))
	if err != nil {
		t.Fatal(err)
	}
	return answer.Record(r.Vault), answer.Checkpoint
}

func TestChangeLostInRestoreIsReportedUntilSignedAgain(t *testing.T) {
	backup := rogue.New()
	backup.UpdateOrDeactivate(backup.Vault, withKeys(backup, "sheet", "laptop", "phone"))

	for _, test := range []struct {
		lost, after string
		want        string // substring of the needed repairs; empty for none
	}{
		{after: "phone updates"},
		{lost: "laptop removes phone", want: "sign the change again"},
		{lost: "laptop removes phone", after: "laptop removes phone"},
		{lost: "laptop removes phone", after: "sheet updates"},
		{lost: "laptop removes phone", after: "laptop updates", want: "sign the change again"},
		{lost: "laptop removes phone", after: "phone updates, phone updates", want: "sign the change again"},
		{lost: "laptop removes phone", after: "phone removes phone", want: "a key that was removed"},
		{lost: "laptop removes phone", after: "phone removes phone, laptop updates"},
		{lost: "laptop deactivates", after: "laptop updates", want: "sign the deactivate operation again"},
		{lost: "laptop deactivates", after: "laptop deactivates"},
		{lost: "operator suspends", after: "sheet updates", want: "sign its status again"},
		{lost: "operator suspends", after: "operator suspends"},
		{lost: "operator raises epoch", after: "operator suspends", want: "epoch 2 or higher"},
		{lost: "operator revokes", after: "operator suspends", want: "revoke it again"},
	} {
		t.Run(test.lost+"; "+test.after, func(t *testing.T) {
			original := backup.Fork()
			play(t, original, test.lost)
			stored := MarkOf(proveProvider(t, original)).Bytes()

			restored := original.RestoreFromBackup(backup)
			play(t, restored, test.after)
			record, _ := proveProvider(t, restored)

			got := rogue.Must(ParseMark(stored)).RepairsNeededFor(record)
			if got.IsEmpty() != (test.want == "") || !strings.Contains(got.String(), test.want) {
				t.Errorf("got %q, want %q", got, test.want)
			}
		})
	}
}

func TestParseMarkRejectsDamagedInput(t *testing.T) {
	stored := MarkOf(proveProvider(t, rogue.New())).Bytes()
	for i := range stored {
		flipped := slices.Clone(stored)
		flipped[i] ^= 1
		for name, damaged := range map[string][]byte{"flipped": flipped, "truncated": stored[:i]} {
			if _, err := ParseMark(damaged); !errors.Is(err, ErrDamagedMark) {
				t.Errorf("%s at byte %d: got %v, want ErrDamagedMark", name, i, err)
			}
		}
	}
}
