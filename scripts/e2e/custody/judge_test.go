//go:build e2e && linux

package custody

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"testing"
	"time"
)

// This file decides whether the content found in a file is explained by the writes that the run has made.

type reason string

const (
	lostFile      reason = "an acknowledged file is lost"
	lostInMove    reason = "a move has lost a file that was written meanwhile"
	undeleted     reason = "a deleted file is back"
	wrongContent  reason = "a file has content that nobody sent"
	falseDamage   reason = "a whole file was reported as damaged"
	readRevoked   reason = "a read followed an answered revocation"
	readAfterLoss reason = "a read followed an answered revocation that the store had lost"
	lostByClock   reason = "a wrong clock has ended a grant, or lost a receipt or a deleted file"
	notErased     reason = "an erased customer's file is still stored"
	stuck         reason = "the run cannot go on"
)

type failure struct {
	reason reason
	detail string
}

func (f *failure) Error() string { return string(f.reason) + ": " + f.detail }

// digest is the SHA-256 of a file's content, or one of the constants "absent" and "damaged".
type digest string

const (
	absent  digest = "no file"
	damaged digest = "a damaged file" // the wallet has reported the file as damaged
)

func digestOf(content []byte) digest { return digest(fmt.Sprintf("%x", sha256.Sum256(content))) }

type span struct{ from, to time.Time }

// write is a put, an append or a delete, or the copy that a move has made.
type write struct {
	content      digest
	when         span
	acked        bool // the command has succeeded, or the file was seen with this content
	inMove       bool // a move of the strand was under way
	willRollBack bool // the store that received the write will be rolled back
	lost         bool // the write was rolled back, and the wallet warned about that period
	damaged      bool // the run has damaged the blob of this write
}

// file is the write history of one file name, oldest first.
type file struct{ writes []*write }

// judge returns the write that explains the file's observed content, or a failure. The content must come from the last durable
// write or a later one. A write is durable if it was acknowledged and has not been reported as lost.
func (f *file) judge(found digest) (*write, *failure) {
	for i, w := range slices.Backward(f.writes) {
		if w.content == found || found == damaged && w.damaged {
			return w, nil
		}

		// Skip writes that are not durable. Also skip a delete during a move: as the manual says, a move keeps a file's last
		// version if it cannot distinguish a deletion from a loss.
		if !w.acked || w.lost || w.content == absent && w.inMove {
			continue
		}
		failed := &failure{
			lostFile,
			fmt.Sprintf("found %.16s, and expected %.16s of %s", found, w.content,
				w.when.from.UTC().Format("15:04:05.000")),
		}

		switch older := slices.ContainsFunc(f.writes[:i], func(w *write) bool { return w.content == found }); {
		case found == damaged:
			failed.reason = falseDamage
		case found != absent && !older:
			failed.reason = wrongContent
		case w.content == absent:
			failed.reason = undeleted
		case w.inMove:
			failed.reason = lostInMove
		}
		return nil, failed
	}

	if found != absent {
		return nil, &failure{wrongContent, fmt.Sprintf("found %.16s", found)}
	}
	return &write{content: absent}, nil
}

// The method settle drops the writes after w, so that later audits expect the content that was just observed.
func (f *file) settle(w *write) {
	f.writes = f.writes[:slices.Index(f.writes, w)+1]
	w.acked = w.acked || w.content != absent // a delete stays unacknowledged: the revocation journal may lack it
}

// The method excuse marks a rolled-back write as lost if the wallet has warned of lost writes in an overlapping time span.
// Deletes are never excused, because the gate must replay them from its revocation journal.
func (f *file) excuse(reported []span) {
	for _, w := range f.writes {
		w.lost = w.willRollBack && w.content != absent && slices.ContainsFunc(reported, func(s span) bool {
			return !w.when.to.Before(s.from) && !w.when.from.After(s.to)
		})
	}
}

func (f *file) last() *write {
	if len(f.writes) == 0 {
		return &write{content: absent}
	}
	return f.writes[len(f.writes)-1]
}

// Each case gives the last write, the content found afterwards, and the expected failure ("" for none). The wallet has warned
// that writes in the time span at(10) may be lost.
func TestHarnessClassifiesLostAndDamagedFiles(t *testing.T) {
	at := func(second int64) span { return span{time.Unix(second, 0), time.Unix(second+1, 0)} }
	tests := map[string]struct {
		last  write // the write that follows an acknowledged write of "old"
		found digest
		want  reason
	}{
		"there":                    {write{content: "new", acked: true}, "new", ""},
		"gone":                     {write{content: "new", acked: true}, absent, lostFile},
		"older":                    {write{content: "new", acked: true}, "old", lostFile},
		"changed":                  {write{content: "new", acked: true}, "other", wrongContent},
		"killed, and stored":       {write{content: "new"}, "new", ""},
		"killed, and not stored":   {write{content: "new"}, "old", ""},
		"killed, and both gone":    {write{content: "new"}, absent, lostFile},
		"named as damaged":         {write{content: "new", acked: true, damaged: true}, damaged, ""},
		"damaged, and not named":   {write{content: "new", acked: true, damaged: true}, absent, lostFile},
		"named, and not damaged":   {write{content: "new", acked: true}, damaged, falseDamage},
		"lost in the span":         {write{content: "new", acked: true, willRollBack: true, when: at(10)}, "old", ""},
		"lost outside the span":    {write{content: "new", acked: true, willRollBack: true, when: at(20)}, "old", lostFile},
		"lost before the snapshot": {write{content: "new", acked: true, when: at(10)}, "old", lostFile},
		"deleted in the span":      {write{content: absent, acked: true, willRollBack: true, when: at(10)}, "old", undeleted},
		"written in a move":        {write{content: "new", acked: true, inMove: true}, "old", lostInMove},
	}

	for name, c := range tests {
		f := &file{[]*write{{content: "old", acked: true}, &c.last}}
		f.excuse([]span{at(10)})
		if _, failed := f.judge(c.found); failed == nil && c.want != "" || failed != nil && failed.reason != c.want {
			t.Errorf("%s: got the failure %v, want %q", name, failed, c.want)
		}
	}
}

func TestHarnessRejectsOlderVersionOfFileDeletedDuringMove(t *testing.T) {
	f := &file{[]*write{
		{content: "old", acked: true},
		{content: "new", acked: true, inMove: true},
		{content: absent, acked: true, inMove: true},
	}}
	for found, allowed := range map[digest]bool{absent: true, "new": true, "old": false} {
		if _, failed := f.judge(found); (failed == nil) != allowed {
			t.Errorf("found %s: got the failure %v, want allowed: %t", found, failed, allowed)
		}
	}
}
