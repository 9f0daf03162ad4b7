package state

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// fixtureBelowSignaturesVersion returns a fixture at the last cluster version that still applies commands with bad signatures.
func fixtureBelowSignaturesVersion(t *testing.T) *fixture {
	fx := fixtureAtVersion1(t, openMem(t, vfs.NewMem()), testkit.Key())
	t.Cleanup(func() { _ = fx.store.Close() })
	p, err := fx.store.ClusterVersionProposal(versionWithSignatures - 1)
	fx.mustSucceed(fx.submit(p, nil, err))
	return fx
}

// foreignEntry returns the next Raft entry, as another node would have proposed it.
func (fx *fixture) foreignEntry(commands ...Command) Entry {
	fx.index++
	data, err := (&Batch{Time: fx.now, Seed: seedOf(fx.index), Commands: commands}).Encode()
	must(fx.t, err)
	return Entry{Index: fx.index, Term: 1, Data: data}
}

// applyAsFollower applies a command that another node has proposed.
func (fx *fixture) applyAsFollower(c Command) Result {
	fx.t.Helper()
	results, err := fx.store.ApplyBatch([]Entry{fx.foreignEntry(c)})
	must(fx.t, err)
	return results[0][0]
}

func (fx *fixture) checkedCommand(o registry.Signed) Command {
	fx.t.Helper()
	p, _, err := fx.store.ValidateAndBuildProposal(o, fx.now)
	must(fx.t, err)
	return p.Command()
}

// commandOfEachType returns a valid operation, status, acceptance and policy.
func (fx *fixture) commandOfEachType() []Command {
	provider := fx.createProvider("Vault")
	applicant := fx.createOrganisation("Applicant")
	strand := fx.newStrand("purchases", provider.id)
	holder := fx.createPassport(strand)
	leaver := fx.createPassport()

	status, err := registry.StatusContent{Sub: applicant.id, Head: applicant.head, Status: registry.OrgActive, Epoch: 1,
		Iat: fx.now.Unix()}.Sign(fx.accreditationKey)
	must(fx.t, err)
	next := *fx.store.Policy()
	next.Version++
	policy, err := next.Sign(fx.accreditationKey)
	must(fx.t, err)

	return []Command{
		fx.checkedCommand(fx.signOp(leaver, registry.Deactivate, firstKey, noUndo, nil)),
		{Type: StatusCommand, Bytes: []byte(status.Compact())},
		fx.checkedCommand(fx.signAcceptance(provider, holder.id, strand.Digest, true)),
		{Type: PolicyCommand, Bytes: []byte(policy.Compact())},
	}
}

// spoilSignature changes one character of the signature in a JWS or SD-JWT, in place.
func spoilSignature(raw []byte) {
	i := bytes.LastIndexByte(raw, '.') + 10
	if raw[i] == 'A' {
		raw[i] = 'B'
	} else {
		raw[i] = 'A'
	}
}

func withSpoiledSignature(c Command) Command {
	c.Bytes = bytes.Clone(c.Bytes)
	spoilSignature(c.Bytes)
	return c
}

func TestBadSignatureIsRejected(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	var reported []BadSignature
	fx.store.onBadSignature = func(bad BadSignature) { reported = append(reported, bad) }

	for i, c := range fx.commandOfEachType() {
		position := fx.store.NextLogPosition()
		r := fx.applyAsFollower(withSpoiledSignature(c))
		if !r.BadSignature || !errors.Is(r.Err, registry.Unavailable) || fx.store.NextLogPosition() != position {
			t.Errorf("%s with a bad signature: got %+v, want a rejection that writes nothing", c.Type, r)
		}
		if len(reported) != i+1 || reported[i].Index != fx.index || reported[i].What != c.Type || !reported[i].Rejected {
			t.Fatalf("%s at index %d: the reports are %+v", c.Type, fx.index, reported)
		}

		if r := fx.applyAsFollower(c); r.Err != nil || r.Duplicate || r.BadSignature {
			t.Errorf("%s with a valid signature: got %+v, want it applied", c.Type, r)
		}
	}
}

// Below cluster version 8, a command with a bad signature is reported but still applied, unless the command is a policy. Release
// 0.19.0 does the same, and stored Raft logs must give the same results when this release replays them.
func TestBadSignatureIsToleratedBeforeClusterVersion8(t *testing.T) {
	t.Parallel()
	fx := fixtureBelowSignaturesVersion(t)
	var reported []BadSignature
	fx.store.onBadSignature = func(bad BadSignature) { reported = append(reported, bad) }

	for i, c := range fx.commandOfEachType() {
		r := fx.applyAsFollower(withSpoiledSignature(c))
		if !r.BadSignature || (r.Err != nil) != (c.Type == PolicyCommand) || len(reported) != i+1 || reported[i].Rejected {
			t.Errorf("%s with a bad signature: got %+v and the reports %+v", c.Type, r, reported)
		}
	}
}

// The command for an acceptance names a version of the provider's record, and the signature is verified with the key in that
// version. This must work even if an earlier command in the same ApplyBatch call has just replaced the key.
func TestAcceptanceIsVerifiedWithKeyFromPinnedRecordVersion(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	provider := fx.createProvider("Vault")
	strand := fx.newStrand("purchases", provider.id)
	holder := fx.createPassport(strand)

	byOldKey := fx.signAcceptance(provider, holder.id, strand.Digest, true)
	provider.signKey = testkit.Key()
	byNewKey := fx.signAcceptance(provider, holder.id, strand.Digest, true)
	update := fx.signOp(&provider.person, registry.Update, firstKey, noUndo, provider.orgRecord())
	pins := []HeadPrecondition{{ID: provider.id, Head: update.Name}}

	results, err := fx.store.ApplyBatch([]Entry{fx.foreignEntry(
		Command{Type: OperationCommand, Bytes: update.Bytes()},
		Command{Type: AcceptanceCommand, Bytes: byOldKey.Bytes(), Pins: pins},
		Command{Type: AcceptanceCommand, Bytes: byNewKey.Bytes()},
		Command{Type: AcceptanceCommand, Bytes: byNewKey.Bytes(), Pins: pins},
	)})
	must(t, err)

	for i, wantBad := range []bool{false, true, true, false} {
		if r := results[0][i]; r.BadSignature != wantBad || (r.Err != nil) != wantBad {
			t.Errorf("command %d: got %+v, want a bad signature: %t", i, r, wantBad)
		}
	}
}

// If any byte of a signed object is corrupted after encoding, the leader rejects the command, as its followers do.
func TestLeaderRejectsCommandCorruptedAfterEncoding(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	strand := fx.newStrand("purchases", fx.createProvider("Vault").id)
	holder := newPerson(t)
	c := fx.checkedCommand(fx.signOp(holder, registry.Create, firstKey, noUndo, holder.record(strand.Digest), strand))

	for offset := range c.Bytes {
		if offset%7 != 0 && !strings.ContainsRune(".~", rune(c.Bytes[offset])) {
			continue
		}
		data, err := fx.store.EncodeAndCacheBatch(&Batch{Time: fx.now, Commands: []Command{c}})
		must(t, err)
		data[bytes.Index(data, c.Bytes)+offset] ^= 1 << (offset % 8)

		fx.index++
		results, err := fx.store.ApplyBatch([]Entry{{Index: fx.index, Term: 1, Data: data}})
		if err != nil || !results[0][0].BadSignature || results[0][0].Err == nil {
			t.Fatalf("damage at byte %d: got %+v, %v, want a rejection", offset, results, err)
		}
	}
}

// If a corrupt entry stops the followers, their error reports corruption and does not advise an upgrade. The leader keeps
// running, so that "dcann cluster recover" can use its data.
func TestCorruptEntryIsFatalOnlyOnFollowers(t *testing.T) {
	t.Parallel()
	fx := fixtureBelowSignaturesVersion(t)

	for name, offset := range map[string]int{"the payload": 200, "the framing": -3} {
		holder := newPerson(t)
		c := fx.checkedCommand(fx.signOp(holder, registry.Create, firstKey, noUndo, holder.record()))
		data, err := fx.store.EncodeAndCacheBatch(&Batch{Time: fx.now, Commands: []Command{c}})
		must(t, err)
		data[bytes.Index(data, c.Bytes)+offset] = 0xff

		fx.index++
		_, err = fx.store.ApplyBatch([]Entry{{Index: fx.index, Term: 1, Data: bytes.Clone(data)}})
		if err == nil || !strings.Contains(err.Error(), "damaged") || strings.Contains(err.Error(), "upgrade") {
			t.Errorf("%s, on a follower: got %v, want an error that names damage", name, err)
		}

		results, err := fx.store.ApplyBatch([]Entry{{Index: fx.index, Term: 1, Data: data}})
		if err != nil || results[0][0].Err != nil {
			t.Errorf("%s, on the leader: got %+v, %v, want it applied", name, results, err)
		}
	}
}

// TestSignatureVectors pins the results for edge cases on which signature libraries disagree. A changed result would split a
// cluster, and would make stored Raft logs replay differently. CI's arm64 suite runs this test too.
func TestSignatureVectors(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("testdata/signatures.json")
	must(t, err)
	var vectors []struct {
		Note, Operation string
		Valid           bool
	}
	must(t, json.Unmarshal(text, &vectors))

	fx := newFixture(t)
	var accepted []jws.Algorithm
	for _, v := range vectors {
		r := fx.applyAsFollower(Command{Type: OperationCommand, Bytes: []byte(v.Operation)})
		if r.BadSignature == v.Valid || (r.Err == nil) != v.Valid {
			t.Errorf("%s: got %+v, want valid: %t", v.Note, r, v.Valid)
		}

		// If followers would reject the signature, the leader must not propose the operation.
		op, err := registry.ParseOperation([]byte(v.Operation))
		if err == nil {
			err = op.Hopeless()
		}
		if (err == nil) != v.Valid {
			t.Errorf("%s: the leader's check says %v, want valid: %t", v.Note, err, v.Valid)
		}
		if err == nil {
			accepted = append(accepted, op.Message().Header().Alg)
		}
	}

	if !slices.Contains(accepted, jws.Ed25519) || !slices.Contains(accepted, jws.ES256) {
		t.Errorf("the valid vectors use %v, want both algorithms", accepted)
	}
}
