package state

import (
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// These tests cover the cluster version, which says which commands and JSON members all nodes understand.

// If this release cannot read a committed command, the node stops and leaves its state unchanged. Other nodes have applied the
// command, so a node that merely rejected it would silently diverge from them.
func TestUnreadableCommandStopsNode(t *testing.T) {
	t.Parallel()
	fx := fixtureBelowSignaturesVersion(t) // later versions would reject these commands as unsigned
	person := fx.createPassport()

	sign := func(typ, payload string) string {
		msg, err := jws.Sign(person.keys[0], string(person.keys[0].Public().Multikey()), typ, []byte(payload))
		must(t, err)
		return msg.Compact()
	}

	payload := string(person.last.Message().Payload())
	newer := strings.Replace(payload, `"record":{`, `"record":{"motto":"onward",`, 1)
	acceptance := fx.anyAcceptance()
	before := dump(t, fx.store)

	cases := []struct {
		name string
		Command
		wantText string
	}{
		{
			"a member of a newer release",
			Command{Type: OperationCommand, Bytes: []byte(sign(registry.TypOperation, newer) + "~")},
			"/record/motto: unknown member",
		},
		{"no operation", Command{Type: OperationCommand, Bytes: []byte("a.b.c~")}, "(operation)"},
		{"too long an operation", Command{Type: OperationCommand, Bytes: []byte(strings.Repeat("A", 40_000))}, "expected at most"},
		{
			"a status of a newer release",
			Command{Type: StatusCommand, Bytes: []byte(sign(registry.TypStatus, `{"v":2}`))},
			"(status)",
		},
		{
			"an acceptance of a newer release",
			Command{Type: AcceptanceCommand, Bytes: []byte(sign(registry.TypAcceptance, `{"v":1,"until":7}`))},
			"unknown member",
		},
		{
			"an acceptance whose provider is not pinned",
			Command{Type: AcceptanceCommand, Bytes: []byte(acceptance)},
			"which version of the signer's record",
		},
		{
			"a policy of a newer release",
			Command{Type: PolicyCommand, Bytes: []byte(sign(registry.TypPolicy, `{"v":1,"fees":1}`))},
			"unknown member",
		},
		{"a cluster version of another length", Command{Type: ClusterVersionCommand, Bytes: []byte{1}}, "expected 4"},
		{"a timeline of another length", Command{Type: TimelineCommand, Bytes: []byte{1}}, "expected 16"},
		{"an unknown type", Command{Type: 77}, "has no such command"},
		{"a tick with a body", Command{Type: TickCommand, Bytes: []byte{1}}, "expected none"},
	}

	for _, tt := range cases {
		b := Batch{Time: fx.now, Commands: []Command{{Type: TickCommand}, tt.Command}} // the unreadable command has index 1
		data, err := b.Encode()
		must(t, err)
		_, err = fx.store.ApplyBatch([]Entry{{Index: fx.index + 1, Term: 1, Data: data}})

		var unreadable *UnreadableCommandError
		if !errors.As(err, &unreadable) || registry.KindOf(err) != registry.Internal {
			t.Errorf("%s: got %v, want an error that stops the node", tt.name, err)
			continue
		}

		for _, part := range []string{fmt.Sprintf("apply entry %d: command 1: ", fx.index+1), tt.wantText} {
			if !strings.Contains(err.Error(), part) {
				t.Errorf("%s: got %v, want it to say %q", tt.name, err, part)
			}
		}
		if newer := strings.Contains(tt.name, "newer release"); strings.Contains(err.Error(), "upgrade") != newer {
			t.Errorf("%s: got %v, want the advice to upgrade: %t", tt.name, err, newer)
		}
	}

	wantSameDump(t, "after commands that cannot be read", dump(t, fx.store), before)
	fx.propose(Command{Type: TickCommand}) // the store can still apply entries
}

// anyAcceptance creates a provider and a passport, and returns the text of a valid acceptance.
func (fx *fixture) anyAcceptance() string {
	fx.t.Helper()
	o := fx.createProvider("Vault")
	d := fx.newStrand("purchases", o.id)
	return fx.signAcceptance(o, fx.createPassport(d).id, d.Digest, true).Message().Compact()
}

func TestFeatureIsRejectedBelowItsClusterVersion(t *testing.T) {
	t.Parallel()

	// An invented feature that needs cluster version 3.
	motto := []addition{{3, "record.motto", func(object any) bool {
		op, ok := object.(*registry.Operation)
		return ok && op.Record != nil && op.Record.Name == "onward"
	}}}

	with := &registry.Operation{Content: registry.Content{Record: &registry.Record{Name: "onward"}}}
	cases := []struct {
		object         any
		clusterVersion uint32
		refused        bool
	}{
		{object: with, clusterVersion: 2, refused: true},
		{object: with, clusterVersion: 3, refused: false},
		{object: with, clusterVersion: 4, refused: false},
		{object: &registry.Operation{}, clusterVersion: 2, refused: false},
		{object: &registry.Policy{}, clusterVersion: 2, refused: false},
	}

	for _, tt := range cases {
		err := checkAdditions(motto, tt.object, tt.clusterVersion)
		if (err != nil) != tt.refused {
			t.Errorf("%T at cluster version %d: got %v, want refused: %t", tt.object, tt.clusterVersion, err, tt.refused)
		}
		if err == nil {
			continue
		}

		explains := strings.Contains(err.Error(), "record.motto") && strings.Contains(err.Error(), "dcann cluster upgrade")
		if registry.KindOf(err) != registry.Invalid || !explains {
			t.Errorf("%T at cluster version %d: got %v, want invalid, naming the feature and the upgrade command",
				tt.object, tt.clusterVersion, err)
		}
	}

	// Every real feature belongs to a cluster version that an upgrade can reach.
	if i := slices.IndexFunc(additions, func(a addition) bool {
		return a.clusterVersion <= firstClusterVersion || a.clusterVersion > MaxClusterVersion
	}); i >= 0 {
		t.Errorf("%s belongs to cluster version %d, want %d to %d",
			additions[i].name, additions[i].clusterVersion, firstClusterVersion+1, MaxClusterVersion)
	}
}

// FuzzClientPayloadNeverStopsNode signs arbitrary payloads, as a hostile client can. If a payload passes the leader's parsers,
// ApplyBatch must return a result for it and not fail, because a failure would stop every node.
func FuzzClientPayloadNeverStopsNode(f *testing.F) {
	s := openMem(f, vfs.NewMem())
	f.Cleanup(func() { _ = s.Close() })
	fx := fixtureOn(f, s)
	o := fx.createProvider("Vault")
	d := fx.newStrand("purchases", o.id)
	p := fx.createPassport(d)

	signers := map[CommandType]jws.PrivateKey{
		OperationCommand:  p.keys[0],
		StatusCommand:     fx.accreditationKey,
		AcceptanceCommand: o.signKey,
		PolicyCommand:     fx.accreditationKey,
	}

	// The seeds are one valid payload of each kind.
	add := func(typ CommandType, m jws.Message, disclosures string) { f.Add(uint8(typ), m.Payload(), disclosures) }
	add(OperationCommand, p.last.Message(), d.Text+"~")
	add(OperationCommand, fx.signOp(p, registry.Update, firstKey, noUndo, p.record(d.Digest), d).Message(), d.Text+"~")
	add(OperationCommand, fx.signOp(p, registry.Recover, firstKey, p.head, p.record()).Message(), "")
	add(OperationCommand, fx.signOp(p, registry.Deactivate, firstKey, noUndo, nil).Message(), "")
	add(OperationCommand, fx.signOp(p, registry.Erase, firstKey, noUndo, nil).Message(), "")
	o.keys[0] = p.keys[0] // the key with which the fuzz target signs operations
	add(OperationCommand, fx.signOp(&person{keys: o.keys}, registry.Create, firstKey, noUndo, o.orgRecord()).Message(), "")

	status, err := registry.StatusContent{
		Sub:    o.id,
		Head:   o.head,
		Status: registry.OrgSuspended,
		Epoch:  2,
		Iat:    fx.now.Unix(),
		Reason: "as asked",
	}.Sign(fx.accreditationKey)
	must(f, err)

	add(StatusCommand, status, "")
	add(AcceptanceCommand, fx.signAcceptance(o, p.id, d.Digest, true).Message(), "")
	next := *fx.store.Policy()
	next.Version++
	policy, err := next.Sign(fx.accreditationKey)
	must(f, err)

	add(PolicyCommand, policy, "")

	typs := map[CommandType]string{
		OperationCommand:  registry.TypOperation,
		StatusCommand:     registry.TypStatus,
		AcceptanceCommand: registry.TypAcceptance,
		PolicyCommand:     registry.TypPolicy,
	}

	f.Fuzz(func(t *testing.T, typ uint8, payload []byte, disclosures string) {
		command := Command{Type: CommandType(typ)}
		signer, ok := signers[command.Type]
		if !ok || len(payload) == 0 || len(payload) > 40<<10 {
			return
		}

		kid := string(signer.Public().Multikey())
		if command.Type == AcceptanceCommand {
			kid = string(o.id) + "#sign-1"
		}

		msg, err := jws.Sign(signer, kid, typs[command.Type], payload)
		must(t, err)
		if command.Bytes = readAsProposer(command.Type, msg, disclosures); command.Bytes == nil {
			return
		}
		if command.Type == AcceptanceCommand {
			command.Pins = []HeadPrecondition{{ID: o.id, Head: o.head}}
		}

		fx.index++
		b := Batch{Time: fx.now, Seed: seedOf(fx.index), Commands: []Command{command}}
		data, err := b.Encode()
		must(t, err)
		if _, err := fx.store.ApplyBatch([]Entry{{Index: fx.index, Term: 1, Data: data}}); err != nil {
			t.Fatalf("a client stops the nodes with %s: %v", payload, err)
		}
	})
}

// readAsProposer returns the command bytes that a leader would propose for a signed object, skipping all checks against the
// state. It returns nil if the object is malformed.
func readAsProposer(typ CommandType, msg jws.Message, disclosures string) []byte {
	raw := []byte(msg.Compact())
	switch typ {
	case OperationCommand:
		if op, err := registry.ParseOperation([]byte(msg.Compact() + "~" + disclosures)); err == nil {
			return op.Bytes()
		}
	case StatusCommand:
		if st, err := registry.ParseStatus(raw); err == nil {
			return []byte(st.Message().Compact())
		}
	case AcceptanceCommand:
		if a, err := registry.ParseAcceptance(raw); err == nil {
			return []byte(a.Message().Compact())
		}
	case PolicyCommand:
		if _, err := registry.ParsePolicy(raw, nil); registry.KindOf(err) != registry.Invalid &&
			registry.KindOf(err) != registry.TooLarge {
			return raw
		}
	}
	return nil
}

// Releases built with different Go versions have different Unicode tables, but must accept the same input and write the same
// rows. The rules therefore use their own tables, which are tied to a cluster version.
func TestRulesDoNotUseGoUnicodeTables(t *testing.T) {
	t.Parallel()
	// These functions of the packages strings and bytes use Go's Unicode tables.
	tables := []string{"ToLower", "ToUpper", "ToTitle", "Title", "EqualFold", "TrimSpace", "Fields"}
	files := 0

	for _, dir := range []string{".", "../../registry", "../../registry/jws", "../../registry/dpv", "../../registry/names"} {
		paths, err := filepath.Glob(filepath.Join(dir, "*.go"))
		must(t, err)
		for _, path := range paths {
			if strings.HasSuffix(path, "_test.go") {
				continue
			}
			files++
			set := token.NewFileSet()
			file, err := parser.ParseFile(set, path, nil, parser.SkipObjectResolution)
			must(t, err)

			ast.Inspect(file, func(n ast.Node) bool {
				use, ok := n.(*ast.SelectorExpr)
				if !ok {
					return true
				}

				from, _ := use.X.(*ast.Ident)
				if from == nil {
					return true
				}

				usesTable := (from.Name == "strings" || from.Name == "bytes") && slices.Contains(tables, use.Sel.Name)
				if from.Name == "unicode" || usesTable {
					t.Errorf("%s uses %s.%s, want a table that is written out, as in package names",
						set.Position(use.Pos()), from.Name, use.Sel.Name)
				}
				return true
			})
		}
	}

	if files < 30 {
		t.Errorf("looked at %d files, want all of the rules", files)
	}
}
