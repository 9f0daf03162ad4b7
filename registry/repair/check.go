package repair

import (
	"fmt"
	"strings"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// NeededRepairs describes, in user-facing text, what each party must sign again after a restore lost changes to a record. It is
// zero if nothing was lost, or everything has been repaired.
type NeededRepairs struct {
	Owner    string
	Operator string // the registry's operator
}

// IsEmpty reports whether no repair is needed.
func (n NeededRepairs) IsEmpty() bool { return n == NeededRepairs{} }

func (n NeededRepairs) String() string { return strings.Trim(n.Owner+"; "+n.Operator, "; ") }

// LacksHistory reports whether an active or deactivated record was proved without its history. Mark.RepairsNeededFor needs the
// history to identify signers.
func LacksHistory(record *proof.Subject) bool {
	return record.History() == nil && (record.Status() == registry.Active || record.Status() == registry.Deactivated)
}

// RepairsNeededFor compares the mark with the record's current state, and returns what must still be signed again. The argument "record"
// must have been proved in a later timeline of the same country. LacksHistory(record) must be false.
func (m Mark) RepairsNeededFor(record *proof.Subject) NeededRepairs {
	was := m.Status.RecordPart()
	switch {
	case record.Extends(m.Opening):
		return NeededRepairs{}
	case record.Opening.Count == 0:
		return NeededRepairs{Owner: "the whole record is lost: its owner must make a new one, or move it to this country again"}
	case record.Status() == registry.Erased:
		return m.checkErased(record)
	case was == merkle.Erased:
		return NeededRepairs{Owner: "it was erased, which is final: its owner must erase it again"}
	}

	var n NeededRepairs
	if m.operation == (operationMark{}) || record.History() == nil {
		n = m.checkCount(record)
	} else {
		n = NeededRepairs{Owner: m.checkOperations(record), Operator: m.checkStatus(record.History())}
	}
	if m.Status.AccreditationPart() == merkle.OrgRevoked && record.OrgStatus() != registry.OrgRevoked {
		n.Operator = "it was revoked, which is final: the registry's operator must revoke it again"
	}
	return n
}

// checkErased returns the repairs for a record that has been erased. None is needed if the mark shows the record as already
// deactivated or erased. None is needed either if the record has gained enough entries for a deactivation and an erasure. The
// erasure's signer cannot be checked, because the entries are gone.
func (m Mark) checkErased(record *proof.Subject) NeededRepairs {
	const deactivateAndErase = 2
	ended := m.Status.RecordPart() == merkle.Erased || m.Status.RecordPart() == merkle.Deactivated
	if ended || record.Opening.Count >= m.Count+deactivateAndErase {
		return NeededRepairs{}
	}
	return NeededRepairs{Owner: "it was erased without that change, perhaps by a key that its owner had removed"}
}

// checkCount is the fallback when no history is available. It compares only the entry count and the status.
func (m Mark) checkCount(record *proof.Subject) (n NeededRepairs) {
	switch {
	case m.Status.RecordPart() == merkle.Deactivated && record.Status() == registry.Active:
		n.Owner = "its owner must deactivate it again"
	case record.Opening.Count < m.Count:
		n.Owner = m.fewer(record)
	}

	// If the restore lost an entry, the backup had fewer than m.Count entries. A status that is entry number m.Count or later was
	// therefore signed after the restore, and needs no repair.
	was := m.Status.AccreditationPart()
	suspensionEnded := was == merkle.OrgSuspended && record.OrgStatus() != registry.OrgSuspended
	accredited := was == merkle.OrgPending && record.OrgStatus() == registry.OrgActive
	if (suspensionEnded || accredited) && record.LastStatusAt() < m.Count {
		n.Operator = "the registry's operator must sign its status again"
	}
	return n
}

func (m Mark) fewer(record *proof.Subject) string {
	return fmt.Sprintf("it has %d entries, and %d were proved before: the author of each lost change must sign it again",
		record.Opening.Count, m.Count)
}

// checkOperations returns what the record's owner must do to repair a lost operation, or "" if no repair is needed.
func (m Mark) checkOperations(record *proof.Subject) string {
	// The variable "base" is the record as of the previous operation, ignoring operations that were undone. A "recover" operation
	// also starts from that record.
	var base *registry.Record
	confirm := false
	for _, o := range record.History().Operations() {
		op := o.Operation
		if digestOf(op.Name) == m.operation.Name {
			if lostMove := record.OrgStatus() == "" && record.Opening.Count < m.Count; lostMove {
				return m.fewer(record)
			}
			return ""
		}
		if o.Undone {
			continue
		}

		// Compare iat, which the signer sets, and not the time of the log entry. After a restore, the registry's operator could
		// log an older lost operation again, and its entry would look new.
		isNew := op.Iat > m.operation.Iat
		if isNew && m.byOwner(op, base) {
			return ""
		}
		if op.Record != nil {
			base = op.Record
			confirm = isNew && keysOf(base) == m.operation.Keys
		}
	}

	after := stamp(m.operation.Iat)
	switch act := m.lostEnd(); {
	case act != "":
		return fmt.Sprintf("its owner must sign the %s operation again, later than %s", act, after)
	case confirm:
		return "a key that was removed has signed the change again: its owner must sign once more, with a key that it has now"
	}
	return fmt.Sprintf("its owner must sign the change again, later than %s. "+
		"If only a key that it removed can do that, the owner then signs once more, with the new key", after)
}

// byOwner reports whether the record's owner signed op. A signature by the mark's strongest key is always the owner's. Any other
// signer must be a rotation key in "base" or op.Record, and that record must have the same keys as the mark. If the mark's latest
// operation is a deactivation or a transfer, such a signer is accepted only if op has the same act.
func (m Mark) byOwner(op *registry.Operation, base *registry.Record) bool {
	if digestOf(op.Signer) == m.operation.Strongest {
		return true
	}
	if act := m.lostEnd(); act != "" && op.Act != act {
		return false
	}

	for _, r := range []*registry.Record{base, op.Record} {
		if r != nil && r.Entitled(op.Signer) && keysOf(r) == m.operation.Keys {
			return true
		}
	}
	return false
}

// lostEnd returns the act of the mark's latest operation if the act is a deactivation or a transfer. It returns "" for any other
// act.
func (m Mark) lostEnd() registry.Act {
	switch {
	case m.Status.RecordPart() == merkle.Deactivated:
		return registry.Deactivate
	case m.operation.Leaving:
		return registry.Transfer
	}
	return ""
}

// checkStatus returns what the registry's operator must do, or "". A sale raises the organisation's epoch, which ends the
// organisation's grants. A restore must not lower the epoch, or those grants would become valid for the buyer.
func (m Mark) checkStatus(history *registry.Replay) string {
	now := statusOf(history)
	if now == m.status || now.Iat > m.status.Iat && now.Epoch >= m.status.Epoch {
		return ""
	}
	return fmt.Sprintf("the registry's operator must sign its status again, later than %s and with epoch %d or higher",
		stamp(m.status.Iat), m.status.Epoch)
}

func stamp(iat int64) string { return time.Unix(iat, 0).UTC().Format(time.RFC3339) }
