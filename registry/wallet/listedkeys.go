package wallet

import (
	"fmt"
	"slices"
	"strings"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// AddKey adds a key to r's listed keys for the given use. If keyID is empty, the key gets the next free id of the form
// "<use>-<n>". If r already lists the key, AddKey adds the use to that key. The error's kind is Invalid if the key is listed
// under another id.
//
// AddKey sees only r, so it may reuse the id of a removed key. For a record with a history, pass the id from [KeyID].
func AddKey(r *registry.Record, use registry.Use, keyID string, key jws.Multikey) error {
	at := slices.IndexFunc(r.Keys, func(k registry.Key) bool { return k.Key == key })
	switch {
	case at < 0:
		if keyID == "" {
			keyID = KeyID(nil, r, use, key)
		}
		r.Keys = append(r.Keys, registry.Key{ID: keyID, Key: key, Use: []registry.Use{use}})
	case keyID != "" && r.Keys[at].ID != keyID:
		return registry.Errorf(registry.Invalid, "key %s is listed as %q already: use that id, not %q", key, r.Keys[at].ID, keyID)
	case !r.Keys[at].Has(use):
		r.Keys[at].Use = append(slices.Clone(r.Keys[at].Use), use)
	}
	return nil
}

// KeyID returns the id to use for a key in a record, given the operations that preceded it. If the record already lists the key, the
// result is the key's existing id. For a new key, the result is the first free "<use>-<n>" that no other key has ever had. Ids
// must not be reused, because JWT libraries cache keys by id. With a reused id, a library would reject the new key and accept the
// old one.
func KeyID(earlierOps []registry.Accepted, record *registry.Record, use registry.Use, key jws.Multikey) string {
	taken := TakenKeyIDs(earlierOps, key)
	for _, listed := range record.Keys {
		if listed.Key == key {
			return listed.ID
		}
		taken[listed.ID] = true
	}

	for n := 1; ; n++ {
		id := fmt.Sprintf("%s-%d", use, n)
		if !taken[id] {
			return id
		}
	}
}

// TakenKeyIDs returns the ids that the past operations, including undone ones, have assigned to keys. It ignores exceptKey.
func TakenKeyIDs(pastOps []registry.Accepted, exceptKey jws.Multikey) map[string]bool {
	taken := map[string]bool{}
	for _, accepted := range pastOps {
		record := accepted.Operation.Record
		if record == nil {
			continue
		}
		for _, listed := range record.Keys {
			if listed.Key != exceptKey {
				taken[listed.ID] = true
			}
		}
	}
	return taken
}

// RemoveKey removes the key with this id from r. All grants signed with that key become invalid. The error's kind is Invalid if r
// lists no such key.
func RemoveKey(r *registry.Record, keyID string) error {
	at, err := find(r, keyID)
	if err == nil {
		r.Keys = slices.Delete(r.Keys, at, at+1)
	}
	return err
}

// RetireKey marks the key with this id as retired at the given time. The key's earlier signatures stay valid. If the key is
// retired already, its retirement time does not change. The error's kind is Invalid if r lists no such key.
func RetireKey(r *registry.Record, keyID string, retiredAtUnixSeconds int64) error {
	i, err := find(r, keyID)
	if err == nil && r.Keys[i].Retired == nil {
		r.Keys[i].Retired = &retiredAtUnixSeconds
	}
	return err
}

func find(r *registry.Record, id string) (int, error) {
	at := slices.IndexFunc(r.Keys, func(k registry.Key) bool { return k.ID == id })
	if at < 0 {
		return at, registry.Errorf(registry.Invalid, "no key %q is listed in the record; the listed keys are: %s", id, KeyIDs(r))
	}
	return at, nil
}

// KeyIDs formats the ids of r's listed keys for a message.
func KeyIDs(r *registry.Record) string {
	if len(r.Keys) == 0 {
		return "none"
	}
	ids := make([]string, len(r.Keys))
	for i, k := range r.Keys {
		ids[i] = k.ID
	}
	return strings.Join(ids, ", ")
}
