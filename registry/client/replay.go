package client

import (
	"context"
	"slices"
	"strings"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// Replay fetches all operations of a record and verifies them locally, by the registry's rules. A wallet signs the whole record
// with each change, so it must start from what the holder signed, not from what a registry claims. Otherwise a registry could
// slip a rotation key into its response, and the holder would sign it.
//
// The returned entries are the operations as the registry sent them, one for each operation in the returned history. The history
// attaches a strand's disclosure only to the last operation that lists the strand. The error's kind is Unverifiable if the
// operations break the rules, and Gone if the record was erased.
func (c *Client) Replay(ctx context.Context, id registry.ID) (history *registry.Replay, entries []wire.HistoryEntry, err error) {
	about, err := c.Registry(ctx)
	if err != nil {
		return nil, nil, err
	}

	size := 0
	for entry, err := range c.Operations(ctx, id) {
		if err != nil {
			return nil, nil, err
		}
		if entry.Operation == "" {
			return nil, nil, registry.Errorf(registry.Gone, "%s was erased", id)
		}
		if size > proof.MaxPagesBytes {
			return nil, nil, registry.Errorf(registry.Unverifiable, "the history of %s is too long: expected at most %d bytes",
				id,
				proof.MaxPagesBytes)
		}
		entries = append(entries, entry)
		size += len(entry.Operation) + len(entry.Arrival) + 256
	}

	if history, err = ReplayEntries(id, about.Policy, entries); err != nil {
		return nil, nil, err
	}
	for i, accepted := range history.Operations() { // an operation on a later page may have undone an earlier one
		entries[i].Undone = accepted.Undone
	}
	return history, entries, nil
}

// ReplayEntries is like Client.Replay, but works offline on entries that were already fetched from a registry with the given
// policy.
func ReplayEntries(id registry.ID, policy registry.Policy, entries []wire.HistoryEntry) (*registry.Replay, error) {
	history := registry.ReplayPast(id.Country(), policyUntilMove(policy, id.Country(), entries))
	for i, entry := range withoutRepeatedDisclosures(entries) {
		err := replay(history, id, entry)
		if err == nil && entry.Arrival != "" {
			err = arrive(history, entry, policyUntilMove(policy, history.Lineage().LastMove().To, entries[i+1:]))
		}
		if err != nil {
			return nil, registry.Errorf(registry.Unverifiable,
				"the registry's history of %s fails verification at operation %d: %v",
				id, entry.Seq, err)
		}
	}

	if history.Lineage() == nil {
		return nil, registry.Errorf(registry.NotFound, "%s has no operations", id)
	}
	return history, nil
}

// withoutRepeatedDisclosures returns a copy of entries that keeps only the last occurrence of each disclosure.
//
// A registry sends a public strand's disclosure with every operation that lists the strand. Parsing and tracking all these copies
// would cost more than verifying the signatures. Dropping the earlier copies does not change which disclosures the replay ends
// with.
func withoutRepeatedDisclosures(entries []wire.HistoryEntry) []wire.HistoryEntry {
	entries = slices.Clone(entries)
	seen := map[string]bool{}
	for i, entry := range slices.Backward(entries) {
		parts := strings.SplitAfter(entry.Operation, "~") // the JWS, and then the disclosures
		kept := []string{parts[0]}
		for _, disclosure := range parts[1:] {
			if !seen[disclosure] {
				kept = append(kept, disclosure)
			}
			seen[disclosure] = true
		}
		entries[i].Operation = strings.Join(kept, "")
	}
	return entries
}

// replay verifies one operation and appends it to history.
func replay(history *registry.Replay, id registry.ID, entry wire.HistoryEntry) error {
	op, err := history.Parse([]byte(entry.Operation))
	if err != nil {
		return err
	}
	if op.ID != id || op.Name != entry.Op {
		return registry.Errorf(registry.Unverifiable,
			"the history contains operation %s of %s, but labels it as operation %s of %s",
			op.Name, op.ID, entry.Op, id)
	}

	done, err := history.Apply(op, entry.Time.Millis())
	if err == nil && done.Known {
		return registry.Errorf(registry.Unverifiable, "operation %s appears twice in the history", op.Name)
	}
	return err
}

// policyUntilMove returns the policy for the entries that precede the passport's next move. The client does not know the recovery
// window of a country that the passport has left. However, that country can only have closed the passport (completed the move)
// after the transfer's window had ended. The client therefore assumes the longest window that ends before the closing.
func policyUntilMove(p registry.Policy, country registry.Country, entries []wire.HistoryEntry) registry.Policy {
	if i := slices.IndexFunc(entries, func(e wire.HistoryEntry) bool { return e.Arrival != "" }); i >= 0 {
		p.RecoveryWindow = int64(entries[i].Closed-entries[i].Time-1) / 1000
	}
	p.Country = country
	return p
}

// arrive applies the two steps that complete a transfer: the old country closes the passport, and the passport arrives in the new
// country.
func arrive(history *registry.Replay, transfer wire.HistoryEntry, destination registry.Policy) error {
	a, err := registry.ParseArrival([]byte(transfer.Arrival))
	if err != nil {
		return err
	}
	if err := history.Close(transfer.Closed.Millis()); err != nil {
		return err
	}
	history.SetPolicy(&destination)
	return history.Arrive(a, transfer.Arrived.Millis())
}
