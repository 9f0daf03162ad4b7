package api

import (
	"bufio"
	"context"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	serving "github.com/dcann/dcann/internal/httpservice"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
)

// restoredTwice holds the timelines of a registry that was restored twice from the same backup. The backup has 3 log entries, up
// to Raft index 20. Each row gives the log position and the Raft index at which a timeline branched off.
var restoredTwice = state.Timelines{
	{Number: 100, Position: 0, Index: 2, StartIndex: 2},
	{Number: 200, Position: 3, Index: 20, StartIndex: 23},
	{Number: 300, Position: 3, Index: 20, StartIndex: 24},
}

// A cursor has the form TIMELINE.POSITION. Each restore begins a new timeline. A cursor from an earlier timeline stays valid only
// if the restored log still includes the cursor's position. Otherwise the error suggests the last position that both timelines
// share. Cluster version 1 has no timelines yet.
func TestEventCursorIsValidatedAcrossRestores(t *testing.T) {
	t.Parallel()
	founded := state.Timelines{{Number: 500, Position: 0, Index: 2}, {Number: 600, Position: 0, Index: 2}}
	for name, c := range map[string]struct {
		history   state.Timelines
		after     string
		accepted  string // the cursor after which events continue; empty if the request's cursor is rejected
		suggested string // the cursor that the error suggests
		detail    string
	}{
		"the beginning":        {history: restoredTwice, after: "start", accepted: "start"},
		"the current timeline": {history: restoredTwice, after: "300.6", accepted: "300.6"},
		"a number alone":       {history: restoredTwice, after: "6", accepted: "300.6"},
		"a number alone, beyond the end": {
			history: restoredTwice,
			after:   "7", suggested: "start",
			detail: "the log has only 7 entries, numbered from 0. Check the cursor",
		},
		"beyond the end": {
			history: restoredTwice,
			after:   "300.7", suggested: "start",
			detail: "the log has only 7 entries, numbered from 0. Check the cursor",
		},
		"before the histories diverge": {history: restoredTwice, after: "100.2", accepted: "100.2"},
		"after the histories diverge": {
			history: restoredTwice,
			after:   "100.3", suggested: "300.2",
			detail: "Discard the events that you have read from position 3 onwards, and resume with after=300.2",
		},
		"of the first restore, and before it": {history: restoredTwice, after: "200.2", accepted: "200.2"},
		"of the first restore":                {history: restoredTwice, after: "200.5", suggested: "300.2", detail: "resume with after=300.2"},
		"of another registry": {
			history:   restoredTwice,
			after:     "150.1",
			suggested: "start",
			detail:    "no timeline 150. Check the cursor",
		},
		"nothing is shared": {
			history: founded,
			after:   "500.0", suggested: "start",
			detail: "Discard the events that you have read from position 0 onwards, and resume with after=start",
		},
		"at cluster version 1":           {history: nil, after: "6", accepted: "6"},
		"at cluster version 1, of later": {history: nil, after: "100.1", suggested: "start", detail: "no timeline 100"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			after, err := wire.ParseCursor(c.after)
			if err != nil {
				t.Fatal(err)
			}

			got, err := validateCursorIn(c.history, 7, after) // the log has 7 entries
			p := wire.ProblemOf(err)
			switch {
			case c.accepted != "" && (err != nil || got.String() != c.accepted):
				t.Errorf("got the cursor %s, %v, want %s", got, err, c.accepted)
			case c.accepted == "" && (p.Status != http.StatusConflict || p.After != c.suggested || !strings.Contains(p.Detail, c.detail)):
				t.Errorf("got %+v, want a conflict that says %q and after %s", p, c.detail, c.suggested)
			}
		})
	}
}

// A min_index has the form TIMELINE.INDEX. A value from an earlier timeline is rejected if the restore lost its index. Here,
// every index after 20 was lost. The table maps each value to the replacement that the error suggests, or to "" if the value is
// accepted.
func TestMinIndexIsValidatedAcrossRestores(t *testing.T) {
	t.Parallel()
	for index, suggested := range map[string]string{
		"300.99": "",
		"99":     "",
		"200.20": "",
		"100.20": "",
		"100.1":  "",
		"200.21": "300.20",
		"100.21": "300.20",
		"150.1":  "0", // an unknown timeline
	} {
		c, err := wire.ParseCursor(index)
		if err != nil {
			t.Fatal(err)
		}
		p := wire.Problem{}
		if err := validateMinIndex(restoredTwice, c); err != nil {
			p = wire.ProblemOf(err)
		}
		if p.MinIndex != suggested || (suggested != "") != (p.Status == http.StatusConflict) {
			t.Errorf("min_index %s: got %+v, want an error that says %q", index, p, suggested)
		}
	}
}

// manualCluster is a stub Cluster. The test applies entries directly to its state, without Raft.
type manualCluster struct {
	Cluster
	st *state.Store
}

func (d manualCluster) CheckStalenessWithinLimit() error              { return nil }
func (d manualCluster) AwaitAcknowledgedWrites(context.Context) error { return nil }
func (d manualCluster) Staleness() (time.Duration, bool)              { return 0, true }
func (d manualCluster) AppliedIndex() uint64 {
	index, _ := d.st.AppliedIndexAndTerm()
	return index
}

// apply applies proposals, each as a Raft entry of its own.
func (d manualCluster) apply(t *testing.T, proposals ...state.Proposal) {
	t.Helper()
	var entries []state.Entry
	for i, p := range proposals {
		b := state.Batch{Time: registry.MillisOf(time.Now()), Commands: []state.Command{p.Command()}}
		data, err := b.Encode()
		if err != nil {
			t.Fatal(err)
		}
		entries = append(entries, state.Entry{Index: d.AppliedIndex() + 1 + uint64(i), Term: 1, Data: data})
	}

	results, err := d.st.ApplyBatch(entries)
	if err != nil {
		t.Fatal(err)
	}

	for _, r := range results {
		if r[0].Err != nil {
			t.Fatal(r[0].Err)
		}
	}
}

// installPolicy applies the registry's first policy.
func (d manualCluster) installPolicy(t *testing.T) {
	t.Helper()
	policy := registry.DefaultPolicy(country)
	accreditation := testkit.Key()
	policy.Accreditation = []jws.Multikey{accreditation.Public().Multikey()}
	policy.Iat = time.Now().Unix()
	signed, err := policy.Sign(accreditation)
	if err != nil {
		t.Fatal(err)
	}

	parsed, err := registry.ParseSignedPolicy([]byte(signed.Compact()))
	if err != nil {
		t.Fatal(err)
	}

	p, _, err := d.st.ValidateAndBuildProposal(parsed, 0)
	if err != nil {
		t.Fatal(err)
	}
	d.apply(t, p)
}

// The method create adds a new passport to the log.
func (d manualCluster) create(t *testing.T) {
	t.Helper()
	k := testkit.Key()
	op, err := registry.Content{Act: registry.Create, Country: country, Iat: time.Now().Unix(), Record: &registry.Record{
		Kind: registry.Passport, Rotation: []jws.Multikey{k.Public().Multikey()}, Strands: registry.PadStrands(nil)}}.Sign(k)
	if err != nil {
		t.Fatal(err)
	}
	p, _, err := d.st.ValidateAndBuildProposal(op, registry.MillisOf(time.Now()))
	if err != nil {
		t.Fatal(err)
	}
	d.apply(t, p)
}

// If a new timeline begins while a stream is open, the stream continues only if the log still has every entry that the stream has
// sent. Sent entries can be lost, because a recovery may discard entries that the node has already served.
func TestStreamSurvivesNewTimelineUnlessEntriesAreLost(t *testing.T) {
	t.Parallel()
	st, err := state.Open(t.TempDir(), state.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer st.Close()

	d := manualCluster{st: st}
	clusterVersion, err := st.ClusterVersionProposal(2)
	if err != nil {
		t.Fatal(err)
	}

	d.installPolicy(t)
	d.create(t)
	d.create(t)

	s, err := New(Config{}, d, st, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}

	server := httptest.NewServer(serving.NewHTTPServer(s.Echo, s.Log).Handler)
	defer func() {
		s.Close() // ends the streams; otherwise server.Close would wait for them
		server.Close()
	}()

	follow := func(after string) *bufio.Scanner {
		t.Helper()
		res, err := http.Get(server.URL + wire.PathEvents + "?after=" + after)
		if err != nil || res.StatusCode != http.StatusOK {
			t.Fatalf("GET events: got %v, %v, want status 200", res, err)
		}
		t.Cleanup(func() { _ = res.Body.Close() })
		return bufio.NewScanner(res.Body)
	}

	event := func(in *bufio.Scanner) (e wire.Event) {
		t.Helper()
		for in.Scan() {
			if len(in.Bytes()) > 0 {
				decode(t, in.Bytes(), &e)
				return e
			}
		}
		t.Fatal("the stream ended")
		return e
	}

	// At cluster version 1 there are no timelines, and a cursor is only a position.
	old := follow("0")
	if e := event(old); e.Cursor != wire.CursorAt(0, 1) {
		t.Errorf("at cluster version 1 the cursor is %s, want a number alone", e.Cursor)
	}

	// Cluster version 2 begins the first timeline. The open stream continues in it.
	d.apply(t, clusterVersion)
	d.create(t)
	firstTimeline := st.Timelines().Current().Number
	if e := event(old); e.Cursor != wire.CursorAt(firstTimeline, 2) {
		t.Errorf("at cluster version 2 the cursor is %s, want %d.2", e.Cursor, firstTimeline)
	}

	// The stream "ahead" reads position 3. Then a new timeline begins at that position.
	ahead := follow("2")
	d.create(t)
	event(ahead) // position 3

	d.apply(t, state.TimelineProposal(3, 0))
	secondTimeline := st.Timelines().Current().Number
	fresh := follow("2")
	d.create(t)
	if e := event(fresh); e.Cursor != wire.CursorAt(secondTimeline, 3) {
		t.Errorf("after the new timeline the cursor is %s, want %d.3", e.Cursor, secondTimeline)
	}

	d.apply(t, state.TimelineProposal(st.NextLogPosition(), 0)) // the log keeps every entry that the stream "fresh" has read
	event(fresh)
	d.create(t)
	if e := event(fresh); e.Cursor != wire.CursorAt(st.Timelines().Current().Number, 5) {
		t.Errorf("an unaffected stream continues with %s, want position 5 of the current timeline", e.Cursor)
	}

	// The stream "ahead" must have ended, and cannot be resumed with its last cursor.
	for ahead.Scan() {
		if len(ahead.Bytes()) > 0 {
			t.Fatalf("a stream that sent the dropped position 3 continues with %s, want it to end", ahead.Bytes())
		}
	}

	res, err := http.Get(server.URL + wire.PathEvents + "?follow=false&after=" + wire.CursorAt(firstTimeline, 3).String())
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()

	body, _ := io.ReadAll(res.Body)
	if res.StatusCode != http.StatusConflict ||
		!strings.Contains(string(body), `"after":"`+wire.CursorAt(st.Timelines().Current().Number, 2).String()+`"`) {
		t.Errorf("reconnect with the old cursor: got %s %s, want 409 that suggests position 2", res.Status, body)
	}
}
