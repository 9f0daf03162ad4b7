package audit

// This file has the rules for leaves that change a subject, that is, for all leaves except seals.

import (
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/dcann/dcann/registry/merkle"
)

func (c *Checker) addEntry(l merkle.Leaf, subjects Subjects) error {
	opening, n := subjects.Edit(l.Subject())
	if opening.Count == 0 {
		n.class = classOf(l.Type())
		n.early = len(c.at.Policies) == 0
	}

	var err error
	switch {
	case n.class != classOf(l.Type()):
		err = errors.New("the log entry is invalid: its subject (a record, " +
			"a strand or the policy) has earlier entries of a different kind")
	case n.class == record:
		err = c.checkRecordLeaf(l, *opening, n)
	case n.class == policy && l.Subject() != merkle.PolicyKey(string(c.country)):
		err = fmt.Errorf("the log entry records a policy, but is not filed under the policy of country %s", c.country)
	case n.class == zone && l.Subject() != merkle.ZoneKey():
		err = errors.New("the log entry records a zone version, but its subject (map key) is not the root zone")
	case n.class == policy:
		c.addPolicy(l)
		err = n.advanceSeq(l)
	case n.early && l.Seq() <= opening.Count: // allowed, because cluster version 1 could restart a strand's numbering
	default:
		err = n.advanceSeq(l)
	}

	*opening = opening.AfterLeaf(l)
	return err
}

// advanceSeq checks that l has the subject's next sequence number, and increments that number.
func (n *SubjectState) advanceSeq(l merkle.Leaf) error {
	n.next++
	return checkSeq(l, uint64(n.next-1))
}

func checkSeq(l merkle.Leaf, want uint64) error {
	if l.Seq() != want {
		return fmt.Errorf("the log entry has the sequence number %d: expected %d", l.Seq(), want)
	}
	return nil
}

// checkRecordLeaf checks a record's leaf against those rules that can be verified from leaves alone.
func (c *Checker) checkRecordLeaf(l merkle.Leaf, o merkle.Opening, n *SubjectState) error {
	t := l.Type()
	status := o.Status.RecordPart()
	orgStatus := o.Status.AccreditationPart()

	switch {
	case status == merkle.Erased:
		return errors.New("the log entry is about a record that was already erased, but no entry may follow an erasure")
	case t == merkle.TypeMoved || t == merkle.TypeArrived || status == merkle.Moved:
		return c.checkMoveLeaf(l, o, n)
	case n.leaving && t != merkle.TypeRecover:
		return errors.New("the log entry follows a transfer of the passport to another country: " +
			"only a recovery or the entry that marks the passport as moved may follow")
	case t == merkle.TypeTransfer && orgStatus != 0:
		return errors.New("the log entry transfers an organisation to another country, but only passports can move")
	case (t == merkle.TypeCreate) != (o.Count == 0):
		return fmt.Errorf("the log entry is out of order: it follows %d earlier entries of its record, "+
			"but a 'create' entry must come first, and only once", o.Count)
	case t >= merkle.TypeActive && t != merkle.TypeRevoked && orgStatus == merkle.OrgRevoked:
		return errors.New("the log entry changes the status of a revoked organisation, but revocation is final")
	case t >= merkle.TypeActive:
		// An organisation's statuses are numbered separately from its operations, so the expected seq is the number of its leaves
		// minus the number of its operations.
		return checkSeq(l, o.Count-uint64(n.next))
	case t == merkle.TypeErase && orgStatus != 0:
		return errors.New("the log entry erases an organisation, but only passports can be erased")
	case t == merkle.TypeErase && status != merkle.Deactivated:
		return errors.New("the log entry erases a record that was not deactivated")
	case t == merkle.TypeErase && l.Time()-n.changed <= c.window.Milliseconds():
		return fmt.Errorf("the log entry erases a record %s after its deactivation, but a deactivation is final only after %s",
			time.Duration(l.Time()-n.changed)*time.Millisecond, c.window)
	case status == merkle.Deactivated && t != merkle.TypeErase && t != merkle.TypeRecover:
		return errors.New("the log entry follows a deactivation of its record: only a recovery or an erasure may follow")
	}

	n.changed = l.Time()
	n.leaving = t == merkle.TypeTransfer
	return n.advanceSeq(l)
}

// checkMoveLeaf checks the rules for moving a passport between countries, as far as they can be verified from leaves. The "moved"
// and "arrived" leaves both repeat the sequence number of their transfer operation.
func (c *Checker) checkMoveLeaf(l merkle.Leaf, o merkle.Opening, n *SubjectState) error {
	arrives := l.Type() == merkle.TypeArrived
	away := o.Count == 0 || o.Status == merkle.Moved
	switch {
	case arrives && !away:
		return errors.New("the log entry records a passport's arrival from another country, but the passport is here already")
	case arrives && (l.Seq() < max(1, uint64(n.next)) || l.Seq() >= math.MaxUint32):
		return fmt.Errorf("the log entry for an arriving passport has the impossible sequence number %d: "+
			"expected that of its transfer operation in the old country", l.Seq())
	case arrives:
		n.next = uint32(l.Seq()) + 1
		return nil
	case away:
		return errors.New("the log entry is about a record that is not in this registry: " +
			"an entry for the record's arrival from another country must come first")
	case !n.leaving:
		return errors.New("the log entry marks a record as moved abroad, without a transfer operation before it")
	case l.Time()-n.changed <= c.window.Milliseconds():
		return fmt.Errorf("the log entry marks a passport as moved abroad too early: %s after its transfer, "+
			"but a transfer is final only after %s",
			time.Duration(l.Time()-n.changed)*time.Millisecond, c.window)
	}

	n.leaving = false
	return checkSeq(l, uint64(n.next-1))
}
