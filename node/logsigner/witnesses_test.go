package logsigner

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/federation/witness"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// oneWitness returns a client whose quorum is a single witness, with that witness's signer and fake server.
func oneWitness(t *testing.T, r *rogue.Registry) (*WitnessClient, *witness.Cosigner, *rogue.Node) {
	c := rogue.Must(witness.NewCosigner("witness.example", testkit.Key()))
	server := rogue.NewNode()
	ws := NewWitnessClient(rogue.Must(proof.ParseTrust(fmt.Appendf(nil, "log %s\nwitness w %s %s\nquorum w",
		r.VerifierKey(), c.Key(), server.URL))), nil, func(string) {})
	t.Cleanup(func() {
		ws.Close()
		server.Close()
	})
	return ws, c, server
}

// Invalid cosignature lines are dropped, because a single one in a published checkpoint would make clients reject the whole
// checkpoint.
func TestOnlyValidCosignatureIsAccepted(t *testing.T) {
	t.Parallel()
	r := rogue.New()
	ws, c, server := oneWitness(t, r)
	v := r.SealAndSnapshot()
	good := rogue.Must(c.Cosign(v.Note, v.Time))
	for answer, want := range map[string]string{
		// Repeated lines and those of other signers are dropped.
		good + good + "— other AAAAAAAA\n": good,
		// The client rejects two signatures of other texts, an oversized response, and an empty response.
		rogue.Must(c.Cosign("other."+v.Note, v.Time)):    "",
		"\n" + rogue.Must(c.Cosign(v.Note+"\n", v.Time)): "",
		strings.Repeat(good, 2000):                       "",
		"":                                               "",
	} {
		server.SetHandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, answer) })
		ws.states["w"].size = 0
		if s, err := ws.cosign(t.Context(), ws.trust.Witnesses("")[0], v.Checkpoint, fakeLog{}); s.line != want ||
			(err == nil) != (want != "") {
			t.Errorf("response %.300q: got the cosignature %q, %v, want %q", answer, s.line, err, want)
		}
	}
}

// Before a leader signs, ConfirmLogIsCurrent asks the witnesses what they have cosigned. It reads a witness's monitoring endpoint
// with a GET, and learns the witness's size from the 409 response to a POST.
//
// In the table, the error "too few" means that the response did not count towards the quorum. The published checkpoint has size
// 7. The variable "lost" is a fork of the log.
func TestWitnessesMustConfirmThatLogIsCurrent(t *testing.T) {
	t.Parallel()
	r := rogue.New()
	published := r.SealAndSnapshot()
	lost := r.Fork()
	lost.AppendFillerLeaves(3)
	r.AppendFillerLeaves(20)
	q := LogConfirmationRequest{Next: r.SealAndSnapshot().Checkpoint, MaxSignedSize: 8, Published: published.Note, Keys: []string{r.VerifierKey()},
		Log: fakeLog{7: published.Root}, EndsInSeal: func(size int64) bool { return size != 6 }}

	for name, c := range map[string]struct {
		getStatus, postStatus int
		body, want            string
	}{
		"it shows what was published":   {200, 200, published.Note, ""},
		"it shows what was lost":        {200, 503, lost.SealAndSnapshot().Note, ErrWitnessAhead.Error()},
		"it shows a forgery":            {200, 200, rogue.New().SealAndSnapshot().Note, "too few"},
		"only its page answers":         {200, 503, published.Note, "too few"},
		"its size ends in no seal":      {404, 409, "6\n", "too few"},
		"it tells only its size":        {405, 409, "7\n", ""},
		"its size was passed meanwhile": {404, 409, "11\n", "too few"},
		"it does not know the log":      {404, 404, "", "too few"},
		"it finds the seal too old":     {404, 422, "", ""},
	} {
		ws, _, server := oneWitness(t, r)
		server.SetHandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			w.WriteHeader(map[string]int{"GET": c.getStatus, "POST": c.postStatus}[r.Method])
			fmt.Fprint(w, c.body)
		})
		if err := ws.ConfirmLogIsCurrent(t.Context(), q); (err == nil) != (c.want == "") || !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
	}
}

// A refusal to cosign is an objection only if it shows that the witness has seen a different history. Status 409 reports a
// conflict with the witness's checkpoint. Status 422 rejects the proof or, from an auditor, the log's content.
func TestWitnessObjectsOnlyIfItHasSeenDifferentLog(t *testing.T) {
	t.Parallel()
	r := rogue.New()
	old := r.SealAndSnapshot()
	r.AppendFillerLeaves(20)
	next := r.SealAndSnapshot()

	for name, c := range map[string]struct {
		// The field "size" is the size that the witness has cosigned. The field "status" is the HTTP status for a request that
		// gives this size as the old size.
		size, status  int
		page          string // the checkpoint at the witness's monitoring endpoint
		wantObjection bool
	}{
		"it has more than the log":          {size: int(next.Size) + 1, status: 409, wantObjection: true},
		"it refuses the proof":              {size: int(old.Size), status: 422, wantObjection: true},
		"it has another root at this size":  {size: int(next.Size), status: 409, wantObjection: true},
		"its page is older than its size":   {size: int(old.Size) + 1, status: 422, page: old.Note, wantObjection: true},
		"it has this log, and audits":       {size: int(old.Size), status: 422, page: old.Note, wantObjection: false},
		"it has nothing, and audits":        {size: 0, status: 422, wantObjection: false},
		"it does not know the key any more": {size: int(old.Size), status: 403, wantObjection: false},
		"it is away":                        {size: int(old.Size), status: 503, wantObjection: false},
	} {
		ws, _, server := oneWitness(t, r)
		server.SetHandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			switch {
			case r.Method == http.MethodGet:
				fmt.Fprint(w, c.page)
			case bytes.HasPrefix(body, fmt.Appendf(nil, "old %d\n", c.size)):
				http.Error(w, fmt.Sprint(c.size), c.status)
			default:
				http.Error(w, fmt.Sprint(c.size), http.StatusConflict)
			}
		})

		_, err := ws.cosign(t.Context(), ws.trust.Witnesses("")[0], next.Checkpoint, logWithEmptyProofs{fakeLog{old.Size: old.Root}})
		if got := ws.Objections(); err == nil || (len(got) > 0) != c.wantObjection {
			t.Errorf("%s: got %v and the objections %v, want an error, and an objection: %t", name, err, got, c.wantObjection)
		}
	}
}

// logWithEmptyProofs returns empty consistency proofs, for fake witnesses that do not check them.
type logWithEmptyProofs struct{ fakeLog }

func (logWithEmptyProofs) ProveConsistency(int64, proof.Checkpoint) ([]merkle.Hash, error) {
	return nil, nil
}

// withTwoWitnesses runs a test on a fake clock with two witnesses, "near" and "far". Either witness is a quorum. If the callback
// "far" returns a response, that witness sends the response instead of cosigning.
func withTwoWitnesses(t *testing.T, far func() *http.Response, test func(*testing.T, func() (cosigned string))) {
	synctest.Test(t, func(t *testing.T) {
		key, logKey := testkit.Key(), testkit.Key()
		cosigners := map[string]*witness.Cosigner{
			"near": rogue.Must(witness.NewCosigner("near.example", key)),
			"far":  rogue.Must(witness.NewCosigner("far.example", testkit.Key())),
		}
		const origin = "registry.example/xa"
		trust := rogue.Must(proof.ParseTrust(fmt.Appendf(nil,
			"log %s\nwitness near %s http://near\nwitness far %s http://far\ngroup g any near far\nquorum g",
			rogue.Must(proof.VerifierKey(origin, logKey.Public())), cosigners["near"].Key(), cosigners["far"].Key())))

		signed := rogue.Must((&Signer{Key: logKey}).SignEmptyCheckpoint(origin))
		ws := NewWitnessClient(trust, roundTripper(func(r *http.Request) *http.Response {
			if r.URL.Host == "far" {
				if res := far(); res != nil {
					return res
				}
			}
			line := rogue.Must(cosigners[r.URL.Host].Cosign(signed, time.Now()))
			return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader(line))}
		}), func(string) {})
		defer ws.Close()

		test(t, func() string {
			c := proof.Checkpoint{Origin: origin, Note: signed, Time: time.Now()}
			cosigned, _ := ws.RequestCosignatures(t.Context(), c, fakeLog{}).AwaitCosignatures(t.Context())
			return cosigned
		})
	})
}

type roundTripper func(*http.Request) *http.Response

func (f roundTripper) RoundTrip(r *http.Request) (*http.Response, error) { return f(r), nil }

// Once the quorum is reached, a checkpoint waits for an extra witness only if that witness last responded within a second.
func TestSlowWitnessIsNotAwaitedAfterQuorum(t *testing.T) {
	t.Parallel()
	var delay atomic.Int64
	far := func() *http.Response {
		time.Sleep(time.Duration(delay.Load()))
		return nil
	}

	withTwoWitnesses(t, far, func(t *testing.T, publish func() string) {
		for _, d := range []time.Duration{250 * time.Millisecond, 3 * time.Second, 900 * time.Millisecond} {
			delay.Store(int64(d))
			for i := range 8 { // checkpoints follow each other immediately, or after a pause
				began := time.Now()
				cosigned := strings.Contains(publish(), "far.example")
				took := time.Since(began)
				if took > time.Second {
					t.Errorf("delay %s: checkpoint %d took %s, want at most 1s", d, i, took)
				}

				// From the second checkpoint on, the client knows how long the witness takes to respond.
				if want := d < time.Second; i > 0 && cosigned != want {
					t.Errorf("delay %s: checkpoint %d has the cosignature: got %t, want %t", d, i, cosigned, want)
				}
				if i > 0 && !cosigned && took > 0 {
					t.Errorf("delay %s: checkpoint %d waited %s for a slow witness, want 0", d, i, took)
				}
				if i%4 == 0 {
					time.Sleep(10 * time.Second)
				}
			}
			time.Sleep(10 * time.Second)
		}
	})
}

// After status 429, a witness gets no requests until Retry-After has passed. The pause is capped. If the header is invalid, the
// default pause applies. The fake clock starts at midnight on 1 January 2000.
func TestWitnessClientHonoursRetryAfter(t *testing.T) {
	t.Parallel()
	for header, want := range map[string]time.Duration{
		"20":                            20 * time.Second,
		"Sat, 01 Jan 2000 00:01:00 GMT": time.Minute,
		"86400":                         maxPause,
		"soon":                          retryPause,
	} {
		asked := make(chan time.Time, 1000)
		far := func() *http.Response {
			asked <- time.Now()
			return &http.Response{StatusCode: http.StatusTooManyRequests, Header: http.Header{"Retry-After": {header}}, Body: http.NoBody}
		}
		withTwoWitnesses(t, far, func(t *testing.T, publish func() string) {
			for len(asked) < 2 {
				publish()
				time.Sleep(time.Second)
			}
			if first, second := <-asked, <-asked; second.Sub(first) < want || second.Sub(first) > want+time.Second {
				t.Errorf("Retry-After: %s: asked again after %s, want %s", header, second.Sub(first), want)
			}
		})
	}
}

// unreadableLog is a StoredLog whose root hashes cannot be read.
type unreadableLog struct{ logWithEmptyProofs }

func (unreadableLog) CheckRoot(int64, merkle.Hash) error { return io.ErrUnexpectedEOF }

func TestLocalReadErrorIsNotMistakenForWitnessConflict(t *testing.T) {
	t.Parallel()
	r := rogue.New()
	old := r.SealAndSnapshot()
	r.AppendFillerLeaves(20)
	next := r.SealAndSnapshot()
	ws, _, server := oneWitness(t, r)
	server.SetHandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet {
			fmt.Fprint(w, old.Note)
			return
		}
		http.Error(w, fmt.Sprint(old.Size), http.StatusConflict)
	})

	w := ws.trust.Witnesses("")[0]
	q := LogConfirmationRequest{Next: next.Checkpoint, MaxSignedSize: old.Size, Published: old.Note, Keys: []string{r.VerifierKey()}, Log: unreadableLog{}}
	if err := ws.checkLatest(t.Context(), w, q); err == nil || len(ws.Objections()) > 0 {
		t.Errorf("checkLatest on an unreadable log: got %v and %v, want an error and no objection", err, ws.Objections())
	}
	if err := ws.ConfirmLogIsCurrent(t.Context(), q); !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("Consult on an unreadable log: got %v, want the read error", err)
	}
	if ws.contradicts(t.Context(), w, next.Checkpoint, unreadableLog{}, old.Size, registry.Unverifiable) {
		t.Error("an auditor's refusal is taken for an objection")
	}

	q.Log = fakeLog{old.Size: old.Root}
	if err := ws.ConfirmLogIsCurrent(t.Context(), q); err != nil || len(ws.Objections()) > 0 {
		t.Errorf("Consult after the disk recovered: got %v and %v, want nil and no objection", err, ws.Objections())
	}

	// In contrast, if the log is readable and lacks the witness's root hash, an objection is recorded.
	q.Log = fakeLog{}
	if err := ws.checkLatest(t.Context(), w, q); err == nil || len(ws.Objections()) != 1 || !ws.Objections()[0].Proved {
		t.Errorf("another root: got %v and %v, want an error and one proved objection", err, ws.Objections())
	}
}
