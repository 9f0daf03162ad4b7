package logsigner

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/node/internal/event"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// This file collects cosignatures for the checkpoints of the registry's log. A witness cosigns a new checkpoint if a consistency
// proof shows that it extends the witness's last cosigned checkpoint. A request gives the size of that last checkpoint as its
// "old size". An auditor is a witness that also checks the log's entries. The trust file lists witnesses and auditors, and
// defines the quorum. If a rejection shows that a witness has seen another history, the rejection is recorded as an objection.

// QuorumTimeout is how long a checkpoint waits for a quorum of cosignatures.
const QuorumTimeout = 30 * time.Second

const (
	maxWitnesses = 32 // this limit ensures that all cosignatures fit into proof.MaxCheckpoint

	// stragglerWait is how long a checkpoint waits for more cosignatures once it has its quorum. A client may require the
	// cosignatures of slower witnesses. The checkpoint waits only for witnesses whose previous response took less than
	// stragglerWait.
	stragglerWait = time.Second

	// secondQuorumWait is how long a checkpoint waits for each working witness of the second quorum, once the first quorum is
	// met. For a witness that is known to be slower, the wait is twice that witness's last response time.
	secondQuorumWait = 8 * time.Second

	retryPause = 500 * time.Millisecond
	maxPause   = proof.MaxAge // the longest pause that a witness can request with Retry-After
)

// WitnessClient is the client for the witnesses and auditors of a trust file (C2SP tlog-witness). Each witness is called in its own
// goroutine, so that none delays another. Only one goroutine at a time may call the methods.
type WitnessClient struct {
	// Event reports witness failures and recoveries. By default it calls the notifyOperator function given to NewWitnessClient.
	// Replace Event only before the first request.
	Event event.Reporter

	trust     *proof.Trust
	transport http.RoundTripper
	states    map[string]*witnessState // keyed by witness name
	work      sync.WaitGroup
	endRound  func() // stops the retries for the previous checkpoint

	ahead atomic.Pointer[proof.Checkpoint] // a signed checkpoint that a witness had, and that was missing from this node's log

	mu         sync.Mutex
	objections []Objection
	failures   map[string]error  // by witness name: the result of the last request
	cosigned   map[string]string // by witness key: the origin of the log that the witness last cosigned; cleared if it objects
}

// witnessState is this node's record of one witness.
type witnessState struct {
	prompt              atomic.Bool               // the witness cosigned the last request within stragglerWait
	secondQuorumTimeout atomic.Int64              // a time.Duration (see secondQuorumWait); 0 unless the last request succeeded
	pauseEnd            atomic.Pointer[time.Time] // end of the witness's Retry-After pause

	lock chan struct{} // held during requests to the witness; guards the fields below
	size int64         // the log size that the witness last cosigned (a wrong value costs one extra request)
	// The flag "ours" is true if the witness cosigned that size at this node's request. The witness is then known to have seen
	// the same history as this node.
	ours   bool
	failed bool // the last request failed, and the operator was notified
}

// CheckWitnessesCanFormQuorum returns an error of kind Invalid if the witnesses in trust cannot form the quorum for this host's log.
func CheckWitnessesCanFormQuorum(trust *proof.Trust, originHost string) error {
	names := map[string]bool{}
	for _, w := range trust.Witnesses(originHost) {
		if !isHTTPURL(w.URL) {
			return registry.Errorf(registry.Invalid,
				"witness %s has the address %.80q: expected https://… or http://… at the end of its line", w.Name, w.URL)
		}
		names[w.Name] = true
	}

	if len(names) == 0 || len(names) > maxWitnesses || !trust.IsQuorum(names) {
		return registry.Errorf(registry.Invalid, "the trust file lists %d witnesses that count for this log: expected 1 to %d, "+
			"and enough for the quorum in the trust file. Witnesses must be independent, "+
			"so one whose name begins with the log's own host, %s, does not count", len(names), maxWitnesses, originHost)
	}
	return nil
}

func isHTTPURL(address string) bool {
	u, err := url.Parse(address)
	if err != nil {
		return false
	}
	return (u.Scheme == "http" || u.Scheme == "https") && u.Host != ""
}

// NewWitnessClient returns a client for the witnesses in trust. It does no I/O. The transport can be nil. notifyOperator must be
// safe for concurrent use.
func NewWitnessClient(trust *proof.Trust, transport http.RoundTripper, notifyOperator func(string)) *WitnessClient {
	if transport == nil {
		standard := client.NewTransport()
		standard.MaxResponseHeaderBytes = wire.MaxHeaderBytes
		transport = standard
	}

	ws := &WitnessClient{
		trust: trust, transport: transport, endRound: func() {},
		Event:  func(_ event.Kind, what string, _ ...any) { notifyOperator(what) },
		states: map[string]*witnessState{}, cosigned: map[string]string{}, failures: map[string]error{},
	}
	for _, w := range trust.Witnesses("") { // all witnesses, for any log
		ws.states[w.Name] = &witnessState{lock: make(chan struct{}, 1)}
		ws.states[w.Name].prompt.Store(true)
		ws.states[w.Name].secondQuorumTimeout.Store(int64(secondQuorumWait))
	}
	return ws
}

// Close stops retrying, and waits for the requests in flight.
func (ws *WitnessClient) Close() {
	ws.endRound()
	ws.work.Wait()
	(&http.Client{Transport: ws.transport}).CloseIdleConnections()
}

func (ws *WitnessClient) client(w proof.Witness) client.Witness {
	return client.Witness{URL: w.URL, Transport: ws.transport}
}

// The method add calls client.Witness.Add, unless the witness has asked for a pause with Retry-After.
func (ws *WitnessClient) add(ctx context.Context, w proof.Witness, request wire.AddCheckpoint) (string, error) {
	a := ws.states[w.Name]
	if err := a.checkPause(); err != nil {
		return "", err
	}

	lines, err := ws.client(w).Add(ctx, request)
	if e, ok := errors.AsType[*registry.Error](err); ok && e.RetryAfter > 0 {
		end := time.Now().Add(min(e.RetryAfter, maxPause))
		a.pauseEnd.Store(&end)
	}
	return lines, err
}

func (a *witnessState) checkPause() error {
	if end := a.pauseEnd.Load(); end != nil && time.Now().Before(*end) {
		return registry.Errorf(registry.Unavailable, "the witness has asked for a pause until %s", end.UTC().Format(time.RFC3339))
	}
	return nil
}

// A cosignature is a witness's response. Its field "line" is empty if the request failed and will be retried.
type cosignature struct {
	name, line string
	at         time.Time     // the cosignature's timestamp
	took       time.Duration // duration of the last request
}

// RequestCosignatures sends a signed checkpoint to all witnesses, and returns the CosigningRound that collects their responses.
// Failed requests are retried until RequestCosignatures is called again. The new call does not cancel requests in flight, so a
// slow witness still keeps up with the log. Those requests are cancelled only by ctx or after QuorumTimeout.
func (ws *WitnessClient) RequestCosignatures(ctx context.Context, c proof.Checkpoint, log StoredLog) *CosigningRound {
	ws.endRound()
	round, end := context.WithTimeout(ctx, QuorumTimeout)
	ws.endRound = end

	r := &CosigningRound{
		checkpoint: c,
		trust:      ws.trust,
		awaited:    map[string]bool{},
		began:      time.Now(),
		working:    map[string]time.Duration{},
		answers:    make(chan cosignature, (1+reportedAttempts)*len(ws.states)), // senders must never block
	}
	for _, w := range ws.trust.Witnesses(c.Origin) {
		if ws.states[w.Name].prompt.Swap(false) {
			r.awaited[w.Name] = true
		}
		r.working[w.Name] = time.Duration(ws.states[w.Name].secondQuorumTimeout.Swap(0))
		ws.work.Go(func() { ws.cosignWithRetries(ctx, round, w, log, r) })
	}
	return r
}

// cosignWithRetries asks one witness to cosign the checkpoint of r, and retries until it succeeds. Cancelling ctx aborts a
// request in flight. Cancelling the context "round" only stops the retries. After each of the first reportedAttempts failures,
// the method sends r an empty cosignature, so that r stops waiting for this witness.
func (ws *WitnessClient) cosignWithRetries(ctx, round context.Context, w proof.Witness, log StoredLog, r *CosigningRound) {
	a := ws.states[w.Name]
	select {
	case a.lock <- struct{}{}:
		defer func() { <-a.lock }()
	case <-round.Done():
		return
	}

	for attempt := 0; round.Err() == nil; attempt++ {
		s, err := ws.cosign(ctx, w, r.checkpoint, log)
		a.prompt.Store(err == nil && s.took <= stragglerWait)
		if err == nil && timely(s.at, r.checkpoint) {
			a.secondQuorumTimeout.Store(int64(max(secondQuorumWait, 2*s.took)))
		}
		if err == nil || attempt < reportedAttempts {
			r.answers <- s
		}
		ws.report(ctx, w, err)
		if err == nil {
			return
		}

		timeutil.Sleep(round, retryPause)
	}
}

// cosign asks one witness to cosign c. If the witness replies that its last cosigned checkpoint has a different size than the
// request assumed, cosign retries once with the witness's size.
func (ws *WitnessClient) cosign(ctx context.Context, w proof.Witness, c proof.Checkpoint, log StoredLog) (s cosignature, err error) {
	ctx, cancel := context.WithTimeout(ctx, QuorumTimeout)
	defer cancel()

	a := ws.states[w.Name]
	lines := ""
	s.name = w.Name
	var request wire.AddCheckpoint

	for range 2 {
		request = wire.AddCheckpoint{Old: min(a.size, c.Size), Checkpoint: c.Note}
		if request.Old > 0 {
			request.ConsistencyProof, err = log.ProveConsistency(request.Old, c)
			if err != nil {
				return s, err
			}
		}
		began := time.Now()
		lines, err = ws.add(ctx, w, request)
		s.took = time.Since(began)
		size, conflict := errors.AsType[wire.WitnessSize](err)
		if !conflict {
			break
		}
		// The witness's size differs from the request's old size. Use the reported size in the second attempt.
		a.ours = a.ours && a.size == int64(size)
		a.size = int64(size)
	}

	if err != nil {
		if ws.contradicts(ctx, w, c, log, request.Old, err) {
			const proved = false // the witness has not shown a conflicting checkpoint
			ws.addObjection(w, c.Origin, a.size, proved)
		}
		return s, err
	}

	// Extract the witness's signature line from its response. In a signed note, the signatures cover the text before the last
	// empty line. If the response contains an empty line, its signature could therefore be valid for a text that is longer than
	// the checkpoint. To rule that out, append only the signature line to the checkpoint, and verify the signature a second time.
	line, _, _ := w.Cosignature(c.Note + lines)
	var ok bool
	s.line, s.at, ok = w.Cosignature(c.Note + line)
	if !ok {
		return s, errors.New("the witness's answer has no cosignature of this checkpoint that matches the witness's key " +
			"in the trust file")
	}

	a.size = c.Size
	a.ours = true
	ws.mu.Lock()
	defer ws.mu.Unlock()
	ws.cosigned[w.Key] = c.Origin
	return s, nil
}

// The method contradicts reports whether a witness refused to cosign c because it has seen a different history of the log. The
// parameter "old" is the old size that the refused request gave.
func (ws *WitnessClient) contradicts(ctx context.Context, w proof.Witness, c proof.Checkpoint, log StoredLog, old int64, refusal error) bool {
	size, conflict := errors.AsType[wire.WitnessSize](refusal)
	if conflict && int64(size) != old {
		return int64(size) > c.Size // the witness has cosigned more entries than this log has
	}

	// The witness did not dispute the old size. Its refusal can be an objection only if it rejected the proof or the root hash.
	if !conflict && !errors.Is(refusal, registry.Unverifiable) {
		return false
	}
	// An auditor also returns an Unverifiable error for harmless reasons, such as clock skew. The refusal is therefore not an
	// objection if the witness is known to follow this log's history.
	if old == 0 || ws.states[w.Name].ours {
		return false
	}

	// Ask the witness for its last checkpoint. The refusal is harmless only if that checkpoint has the old size, and its root
	// hash does not conflict with this log's.
	last, ok := ws.fetchLatest(ctx, w, c.Origin)
	if ctx.Err() != nil {
		return false
	}
	return !ok || last.Size != old || errors.Is(log.CheckRoot(last.Size, last.Root), proof.ErrOtherRoot)
}

// The method report notifies the operator when a witness starts to fail, and when the witness recovers.
func (ws *WitnessClient) report(ctx context.Context, w proof.Witness, err error) {
	a := ws.states[w.Name]
	switch {
	case ctx.Err() != nil:
	case err != nil && !a.failed:
		ws.Event(event.WitnessFailed, fmt.Sprintf("witness %s does not cosign: %v", w.Name, err), "witness", w.Name, "error", err)
	case err == nil && a.failed:
		ws.Event(event.WitnessRecovered, fmt.Sprintf("witness %s cosigns again", w.Name), "witness", w.Name)
	}
	a.failed = err != nil

	if ctx.Err() == nil {
		ws.mu.Lock()
		defer ws.mu.Unlock()
		ws.failures[w.Name] = err
	}
}

// HasWorkingQuorum reports whether the witnesses whose last request succeeded are enough for all quorums.
func (ws *WitnessClient) HasWorkingQuorum() bool {
	working := map[string]bool{}
	for name, a := range ws.states {
		working[name] = a.secondQuorumTimeout.Load() > 0
	}
	return ws.trust.IsQuorum(working)
}

// LastWitnessError returns the error of the last request to the named witness, or nil. Any goroutine may call it.
func (ws *WitnessClient) LastWitnessError(witnessName string) error {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	return ws.failures[witnessName]
}

// The function timely reports whether a cosignature's time is within proof.MaxSkew of the checkpoint's.
func timely(cosigned time.Time, c proof.Checkpoint) bool {
	return cosigned.Sub(c.Time).Abs() <= proof.MaxSkew
}

// CosignatureStatusByWitness maps each witness's name to whether that witness has cosigned c within proof.MaxSkew of c.Time. A
// signed checkpoint carries no time, so the caller must set c.Time to the timestamp of c's last leaf, which is a seal.
func CosignatureStatusByWitness(trust *proof.Trust, c proof.Checkpoint) map[string]bool {
	names := map[string]bool{}
	for _, w := range trust.Witnesses(c.Origin) {
		_, at, ok := w.Cosignature(c.Note)
		names[w.Name] = ok && timely(at, c)
	}
	return names
}
