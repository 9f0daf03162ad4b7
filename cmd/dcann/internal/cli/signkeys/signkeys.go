// Package signkeys changes the signing keys in an organisation's record. Retiring or replacing a key keeps its signatures valid.
// Declaring it stolen invalidates them.
package signkeys

import (
	"fmt"
	"slices"
	"strings"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wallet"
)

// ReusedIDWarning warns that the user has chosen a key ID that another key once had. It is a format string whose argument is the
// ID.
const ReusedIDWarning = "WARNING: the id %s has named another key before. A program that has cached that key refuses the new one, " +
	"and accepts the old one. Leave the id out to get an unused one"

// KeyChange is a change to an organisation's signing keys. Apply processes the fields in the order of their declaration.
type KeyChange struct {
	Remove []string // key IDs; a key that is removed without being retired counts as stolen
	Retire []string // key IDs
	Stolen []StolenKey
	// Replace holds the new keys. Each new key's ID field names the old key to replace. The ID may be empty if only one old key
	// qualifies.
	Replace []Key
	Add     []Key // a key without an ID gets an ID that the organisation has never used
}

type Key struct {
	ID  string
	Key jws.Multikey
}

// StolenKey declares a key stolen, which invalidates the signatures that it made after Since.
type StolenKey struct {
	ID    string
	Since int64 // Unix seconds; 0 for all signatures
}

// Apply applies c to r, which is the record of a new operation. That operation follows pastOperations and is dated issuedAt. The
// returned notes explain the consequences to the user. The error's kind is Invalid if the change does not fit the record. Notes
// and errors refer to the flags of "dcann org update".
func (c KeyChange) Apply(r *registry.Record, pastOperations []registry.Accepted, issuedAt int64) (notes []string, err error) {
	e := &editor{Record: r, past: pastOperations, ring: registry.KeyringOf(pastOperations), iat: issuedAt}
	err = e.apply(c)
	return e.notes, err
}

// ReusedKeyIDs returns the IDs in c.Add that named a different key in one of the past operations.
func (c KeyChange) ReusedKeyIDs(pastOperations []registry.Accepted) (ids []string) {
	for _, k := range c.Add {
		if wallet.TakenKeyIDs(pastOperations, k.Key)[k.ID] {
			ids = append(ids, k.ID)
		}
	}
	return ids
}

// AdviceForInvalidatedKeys returns advice for each key whose signatures c invalidates. Pass the record as it was before Apply.
func (c KeyChange) AdviceForInvalidatedKeys(r *registry.Record) (remedies []string) {
	var voided []string
	for _, id := range c.Remove {
		if k, ok := r.Key(id); ok && k.Retired == nil {
			voided = append(voided, id)
		}
	}
	for _, theft := range c.Stolen {
		voided = append(voided, theft.ID)
	}

	for _, id := range voided {
		remedies = append(remedies, fmt.Sprintf("check what key %s has signed: %s", id, remedy(r)))
	}
	return remedies
}

type editor struct {
	*registry.Record
	past  []registry.Accepted
	ring  registry.Keyring
	iat   int64 // the operation's time; retiring a key as of an earlier time declares it stolen
	notes []string
}

func (e *editor) note(format string, args ...any) {
	e.notes = append(e.notes, fmt.Sprintf(format, args...))
}

func invalid(format string, args ...any) error {
	return registry.Errorf(registry.Invalid, format, args...)
}

func each[T any](list []T, do func(T) error) error {
	for _, element := range list {
		if err := do(element); err != nil {
			return err
		}
	}
	return nil
}

func (e *editor) apply(c KeyChange) error {
	if i := slices.IndexFunc(c.Remove, func(id string) bool { return slices.Contains(c.Retire, id) }); i >= 0 {
		return invalid("--retire and --remove both name %q: choose one; a retired key stays listed in the record, "+
			"a removed one does not", c.Remove[i])
	}

	// If the record has too many keys, makeRoom drops retired ones. List the candidates before this change retires any more,
	// because a key that is retired and dropped in the same operation would count as stolen.
	retired := slices.DeleteFunc(slices.Clone(e.Keys), func(k registry.Key) bool { return k.Retired == nil })
	if err := each(c.Remove, e.remove); err != nil {
		return err
	}
	if err := each(c.Retire, func(id string) error { return wallet.RetireKey(e.Record, id, e.iat) }); err != nil {
		return err
	}
	if err := each(c.Stolen, e.declareStolen); err != nil {
		return err
	}
	if err := each(c.Replace, e.replace); err != nil {
		return err
	}
	if err := each(c.Add, e.add); err != nil {
		return err
	}

	e.makeRoom(retired)
	return nil
}

// makeRoom drops retired keys, oldest first, while the list is too long.
func (e *editor) makeRoom(retired []registry.Key) {
	for _, k := range retired {
		if i := e.index(k.Key); i >= 0 && len(e.Keys) > registry.MaxKeys {
			e.Keys = slices.Delete(e.Keys, i, i+1)
			e.note("the retired key %s is removed from the list to make room; "+
				"signatures that it made before it was retired stay valid", k.ID)
		}
	}
}

func (e *editor) index(key jws.Multikey) int {
	return slices.IndexFunc(e.Keys, func(k registry.Key) bool { return k.Key == key })
}

func (e *editor) remove(id string) error {
	if k, ok := e.Key(id); ok && k.Retired == nil {
		e.note("key %s is removed without having been retired, so all its signatures are now invalid: %s", id, remedy(e.Record))
	} else if ok {
		e.note("the removed key %s was retired earlier, so signatures that it made before its retirement stay valid. "+
			"If it was stolen, run a second command with --stolen %[1]s", id)
	}
	return wallet.RemoveKey(e.Record, id)
}

// The function remedy returns advice on what to do about invalidated signatures.
func remedy(r *registry.Record) string {
	if r.HasRole(registry.RoleProvider) {
		return "if it has accepted strands, accept these strands again with another key"
	}
	return "sign it again with another key"
}

func (e *editor) add(k Key) error {
	if k.ID == "" && e.index(k.Key) < 0 {
		// Never reuse an ID, even for the same key. Removing a key invalidates its signatures. They would become valid again if
		// the key were added back under its old ID.
		k.ID = wallet.KeyID(e.past, e.Record, registry.UseSign, "")
	}
	if err := wallet.AddKey(e.Record, registry.UseSign, k.ID, k.Key); err != nil {
		return invalid("%v", err)
	}
	return nil
}

// replace retires a key, and adds its successor to the record unless the record already has it.
func (e *editor) replace(next Key) error {
	if i := slices.IndexFunc(e.ring, func(k registry.KeySpan) bool { return k.Key == next.Key && !k.InUse() }); i >= 0 {
		return invalid("--replace: that key was listed before as %s, and is no longer in use: make a new one (dcann key new)",
			e.ring[i].ID)
	}

	var others []string
	for _, k := range e.Keys {
		if k.Retired == nil && k.Key != next.Key {
			others = append(others, k.ID)
		}
	}
	old := next.ID
	switch {
	case len(others) == 0:
		return invalid("--replace: no other key is in use, so there is nothing to replace; add a key with --sign-key")
	case old == "" && len(others) == 1:
		old = others[0]
	case !slices.Contains(others, old):
		return invalid("--replace: expected OLD-ID=KEY, where OLD-ID names one of the keys in use: %s", strings.Join(others, ", "))
	}

	if err := wallet.RetireKey(e.Record, old, e.iat); err != nil {
		return err
	}
	e.note("%s is retired: its existing signatures stay valid, but it cannot sign anything new", old)
	return e.add(Key{Key: next.Key})
}

// declareStolen retires a key as of the time of its theft. If the key was removed earlier, declareStolen adds it back to the
// record as a retired key.
func (e *editor) declareStolen(t StolenKey) error {
	if t.Since >= e.iat {
		return invalid("--stolen %s: expected ID=TIME with a time in the past", t.ID)
	}
	k, listed := e.Key(t.ID)
	if k.Retired != nil {
		return invalid("--stolen: %s is retired, and its retirement time cannot change while it is listed: "+
			"first --remove %[1]s, "+
			"then declare it stolen with a second command", t.ID)
	}

	for _, was := range slices.Backward(e.ring) {
		if !listed && was.ID == t.ID {
			if !was.InUse() && t.Since > was.Until.Unix() {
				return invalid("--stolen %s: the key was already out of use at that time, "+
					"so its later signatures are already invalid", t.ID)
			}
			e.Keys = append(e.Keys, registry.Key{ID: t.ID, Key: was.Key, Use: []registry.Use{registry.UseSign}})
			listed = true
		}
	}

	if err := wallet.RetireKey(e.Record, t.ID, t.Since); err != nil {
		return err
	}
	e.note("signatures that %s made after its theft are no longer valid: %s", t.ID, remedy(e.Record))
	return nil
}
