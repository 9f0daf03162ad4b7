package state

import (
	"fmt"
	"slices"
	"strings"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/names"
)

// This file handles the names of organisations. It rejects deceptive names, and folds names for the search index.
// Folding normalises a name, so that a search ignores case and, from versionWithNames on, accents.

// versionWithNames is the first cluster version at which new names are checked, and the index uses names.FoldForSearch.
const versionWithNames = 3

// checkName rejects an operation that gives an organisation a deceptive name. A name that was accepted at a lower cluster version
// is exempt: the organisation can keep it while changing other fields, and a recovery can restore it.
//
// Only the leader calls checkName. ApplyBatch does not, because it must accept a name that was proposed before the cluster
// version was raised.
func checkName(r reader, clusterVersion uint32, valid validatedOp) error {
	record := valid.Operation().Record
	if clusterVersion < versionWithNames || record == nil || record.Kind != registry.Organisation {
		return nil
	}

	problem := names.CheckNotDeceptive(record.Name)
	if problem == nil {
		return nil
	}

	// The name is exempt if the record already had it in the version that this operation builds on. That version is the Base of
	// the last element of Stack, which describes this operation.
	if valid.before != nil {
		stack := valid.Next().Stack
		base, err := recordAt(r, valid.before, stack[len(stack)-1].Base)
		if err != nil || base.Name == record.Name {
			return err
		}
	}
	return invalidTextError("record.name", record.Name, problem)
}

// checkStatusTexts rejects a status statement if its reason has invisible characters, or if it activates an
// organisation with a deceptive name.
func checkStatusTexts(clusterVersion uint32, st *registry.StatusStatement, org *record) error {
	if clusterVersion < versionWithNames {
		return nil
	}
	if err := names.CheckVisibleText(st.Reason); err != nil {
		return invalidTextError("reason", st.Reason, err)
	}

	if st.Status != registry.OrgActive {
		return nil
	}
	record, err := org.inForce()
	if err != nil {
		return err
	}
	if err := names.CheckNotDeceptive(record.Name); err != nil {
		return invalidTextError("the organisation has to change its name first, before it can become active: record.name",
			record.Name, err)
	}
	return nil
}

func invalidTextError(where, text string, why error) error {
	return registry.Errorf(registry.Invalid, "%s %q: %v", where, text, why)
}

// indexForms returns the folded forms under which a name may be indexed at this cluster version. New rows use the first form.
func indexForms(clusterVersion uint32, name string) []string {
	if clusterVersion < versionWithNames {
		return []string{foldName(name)}
	}
	return slices.Compact([]string{names.FoldForSearch(name), foldName(name)}) // a name keeps its old form until the refold task migrates it
}

// refold is the scheduled task that migrates the name index to names.FoldForSearch. The task's key is passed as due. Because one
// Raft entry may do only limited work, refold rewrites a limited number of names (budget), beginning with organisation r. It
// schedules itself again if more remain, and returns how much of the budget it used.
func (a *applier) refold(due []byte, r ref, budget int) (int, error) {
	all := indexPrefix(indexAll, "")
	keys, err := a.w.keysFrom(indexKey(indexAll, "", r), all, budget+1)
	if err != nil {
		return 0, err
	}
	if err := a.w.del(due); err != nil {
		return 0, err
	}

	for i, key := range keys {
		r := ref(key[len(all):])
		if i == budget {
			return budget, a.refoldFrom(r)
		}
		rec, err := loadRecord(a.w, r.id())
		if err == nil && rec == nil {
			err = fmt.Errorf("the database is inconsistent: %s is in the index of organisation names but has no record", r.id())
		}
		if err != nil {
			return 0, err
		}
		record, err := rec.inForce()
		if err != nil {
			return 0, err
		}

		forms := indexForms(versionWithNames, record.Name)
		if err := a.reindex(r, indexName, forms, forms[0]); err != nil {
			return 0, err
		}
	}
	return len(keys) + 1, nil // deleting the task counts as one more row
}

// refoldFrom schedules refold to run immediately, beginning with organisation r.
func (a *applier) refoldFrom(r ref) error {
	return a.schedule(0, refoldNames, r) // time 0 is always due
}

// foldName folds names at cluster versions 1 and 2. It folds only the case of the Latin, Greek and Cyrillic letters in European
// names. It avoids unicode.ToLower, because the folded names are keys of the replicated state. With unicode.ToLower, two releases
// that have different Unicode tables would fork the state.
func foldName(name string) string { return strings.Map(foldRune, name) }

// foldRune maps an upper-case letter to lower case.
func foldRune(c rune) rune {
	switch {
	case c >= 'A' && c <= 'Z', c >= 0xc0 && c <= 0xde && c != 0xd7, // ASCII, Latin-1
		c >= 0x391 && c <= 0x3a9, c >= 0x410 && c <= 0x42f: // Greek, Cyrillic
		return c + 0x20
	case c >= 0x400 && c <= 0x40f: // Cyrillic Ѐ to Џ
		return c + 0x50
	case c == 0x178: // Ÿ
		return 0xff
		// In Latin Extended-A, each lower-case letter directly follows its upper-case letter. The upper-case code points are even
		// in the three ranges below, and odd in the ranges after those.
	case c >= 0x100 && c <= 0x12f, c >= 0x132 && c <= 0x137, c >= 0x14a && c <= 0x177:
		return c | 1
	case c >= 0x139 && c <= 0x148, c >= 0x179 && c <= 0x17e:
		return c + c&1
	}
	return c
}
