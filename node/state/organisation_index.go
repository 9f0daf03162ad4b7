package state

import "github.com/dcann/dcann/registry"

// This file updates the data that are derived from an organisation's record: its status and the search indexes. The effective
// status depends on the operator's last status statement, and on whether the record still matches the accredited version.
//
// For example, an accredited organisation that changes its name becomes pending, until the operator accredits the new version.

// organisationChanged updates an organisation's status and indexes after an operation has changed its record. If the status
// changes, organisationChanged appends a second log entry.
func (a *applier) organisationChanged(valid validatedOp, next *record) error {
	op := valid.Operation()
	status := orgStatusRow{}
	var old *registry.Record
	if valid.before != nil {
		status = *valid.before.OrgStatus
		var err error
		old, err = valid.before.inForce()
		if err != nil {
			return err
		}
	}
	next.OrgStatus = &status

	// If the organisation is accredited, load the version of its record that the operator accredited.
	acc := status.accreditation()
	var accredited *registry.Record
	if acc.Status == registry.OrgActive {
		var err error
		accredited, err = recordAt(a.w, valid.before, acc.Seq)
		if err != nil {
			return err
		}
	}

	// Append a log entry if the status changes. nth is 1 because the operation itself was this command's first entry.
	if derived := acc.EffectiveStatus(op.Record, accredited); derived != status.Effective {
		next.Position, status.Since = a.appendEntry(entrySpec{
			typ: orgStatusEntries[derived], seq: status.Count, message: op.Message(), nth: 1,
			object: &objectRef{ref: next.ref, seq: op.Seq},
		})
		status.Effective = derived
		status.Count++
	}

	return a.index(next.ref, old, op.Record)
}

// The indexes of organisations. A key is spaceIndex ‖ index (1 byte) ‖ value ‖ 0 ‖ ref, where ref is the organisation's
// identifier in binary. indexAll lists every organisation; its keys have neither the value nor the 0.
const (
	indexAll    = 'a'
	indexName   = 'n' // the value is the normalised name
	indexDomain = 'd'
	indexLEI    = 'l'
)

// indexPrefix returns the prefix of all keys with this value. No value contains a zero byte, since names have
// no control characters.
func indexPrefix(by byte, value string) []byte {
	k := append([]byte{spaceIndex, by}, value...)
	if by != indexAll {
		k = append(k, 0)
	}
	return k
}

func indexKey(by byte, value string, r ref) []byte { return append(indexPrefix(by, value), r[:]...) }

// The method index updates the indexes after an organisation's record has changed. The old record is nil for a new organisation.
func (a *applier) index(r ref, old, updated *registry.Record) error {
	if old == nil {
		old = new(registry.Record)
		if err := a.w.set(indexKey(indexAll, "", r), []byte{}); err != nil {
			return err
		}
	}

	// How names are normalised depends on the cluster version. During a migration, the old row may have either form.
	oldNames := indexForms(a.counters.ClusterVersion, old.Name)
	newName := indexForms(a.counters.ClusterVersion, updated.Name)[0]
	if err := a.reindex(r, indexName, oldNames, newName); err != nil {
		return err
	}
	if err := a.reindex(r, indexDomain, []string{old.Domain}, updated.Domain); err != nil {
		return err
	}
	return a.reindex(r, indexLEI, []string{old.LEI}, updated.LEI)
}

// reindex moves an organisation's row to newValue in one index, such as indexName. The row may currently be under any of
// oldValues. An empty value has no row.
func (a *applier) reindex(r ref, by byte, oldValues []string, newValue string) error {
	if len(oldValues) == 1 && oldValues[0] == newValue {
		return nil
	}

	for _, value := range oldValues {
		if value != "" && value != newValue {
			if err := a.w.del(indexKey(by, value, r)); err != nil {
				return err
			}
		}
	}

	if newValue == "" {
		return nil
	}
	return a.w.set(indexKey(by, newValue, r), []byte{})
}
