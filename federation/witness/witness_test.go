package witness

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	formats "github.com/transparency-dev/formats/note"
	"golang.org/x/mod/sumdb/note"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/metric"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/audit"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// mustSucceed panics if a setup step fails. For steps that return a value, use rogue.Must.
func mustSucceed(err error) {
	if err != nil {
		panic(err)
	}
}

// configFor returns the configuration of a new witness that trusts the log of r.
func configFor(t testing.TB, r *rogue.Registry) Config {
	return Config{
		Data: t.TempDir(), Trust: rogue.Must(proof.ParseLogs([]byte("log " + r.VerifierKey()))), Now: time.Now,
		Cosigner: rogue.Must(NewCosigner("witness.example/1", testkit.Key())), Log: slog.New(slog.DiscardHandler),
	}
}

func (w *Witness) do(method, path string, body []byte) *httptest.ResponseRecorder {
	out := httptest.NewRecorder()
	w.Handler().ServeHTTP(out, httptest.NewRequest(method, path, bytes.NewReader(body)))
	return out
}

// post sends an add-checkpoint request, and fails the test unless the response has the given status.
func (w *Witness) post(t *testing.T, body []byte, status int) *httptest.ResponseRecorder {
	t.Helper()
	out := w.do(http.MethodPost, wire.PathAddCheckpoint, body)
	if out.Code != status {
		t.Fatalf("status %d, want %d: %s", out.Code, status, out.Body)
	}
	return out
}

// In each case, the witness has already cosigned one checkpoint (the variable "first"), and receives one more request.
// WitnessRequest(n) builds a request with a consistency proof from the old size n. A rejected request must leave the stored
// checkpoint unchanged.
func TestAddCheckpointStatusCodesFollowC2SPSpec(t *testing.T) {
	t.Parallel()
	r := rogue.New()
	fork := r.Fork()
	older := r.SealAndSnapshot()
	r.AppendFillerLeaves(2)
	first := r.SealAndSnapshot()
	fork.AppendFillerLeaves(3)
	sameSizeFork := fork.SealAndSnapshot()
	longerFork := fork.SealAndSnapshot()
	next := r.SealAndSnapshot()
	good := string(next.WitnessRequest(first.Size).Bytes())
	changed := func(old, new string) []byte { return []byte(strings.Replace(good, old, new, 1)) }
	hash := next.Root.String() + "\n"

	for name, c := range map[string]struct {
		body     []byte
		status   int
		evidence string // name of the file that the witness must write next to its checkpoint
	}{
		"a larger log":             {[]byte(good), 200, ""},
		"the same again":           {first.WitnessRequest(first.Size).Bytes(), 200, ""},
		"an unknown signature too": {[]byte(good + "— other.example AAAAAAAA\n"), 200, ""},
		// Malformed requests get 400. A proof may have at most 63 hashes.
		"no body":                {nil, 400, ""},
		"a leading zero":         {changed("old ", "old 0"), 400, ""},
		"a negative size":        {changed("old ", "old -"), 400, ""},
		"a line that is no hash": {changed("\n", "\nAAAA\n"), 400, ""},
		"64 hashes": {wire.AddCheckpoint{Old: first.Size, ConsistencyProof: make([]merkle.Hash, 64),
			Checkpoint: next.Note}.Bytes(), 400, ""},
		"63 hashes": {wire.AddCheckpoint{Old: first.Size, ConsistencyProof: make([]merkle.Hash, 63),
			Checkpoint: next.Note}.Bytes(), 422, "unproved"},
		"old above the size": {older.WitnessRequest(first.Size).Bytes(), 400, ""},
		// The checkpoint must be signed by a known log.
		"another key":       {rogue.New().SealAndSnapshot().WitnessRequest(0).Bytes(), 403, ""},
		"a wrong signature": {changed(hash, first.Root.String()+"\n"), 403, ""},
		"an unknown origin": {changed("\n\n", "\n\nother."), 404, ""},
		// If the old size differs from the last cosigned size, the witness responds with 409 and that size.
		"old is 0":            {next.WitnessRequest(0).Bytes(), 409, ""},
		"old is too large":    {next.WitnessRequest(next.Size).Bytes(), 409, ""},
		"an older checkpoint": {older.WitnessRequest(older.Size).Bytes(), 409, ""},
		"an endless body":     {[]byte(good + strings.Repeat(" ", 1<<20)), 413, ""},
		// A signed checkpoint that does not extend the cosigned one is saved: in the file "fork.evidence" if it proves a fork,
		// and otherwise in the file "unproved".
		"an invalid proof":       {changed("\n", "\n"+hash), 422, "unproved"},
		"another root":           {sameSizeFork.WitnessRequest(first.Size).Bytes(), 422, "fork.evidence"},
		"another root, old is 0": {sameSizeFork.WitnessRequest(0).Bytes(), 409, "fork.evidence"},
		"a longer branch":        {longerFork.WitnessRequest(first.Size).Bytes(), 422, "fork.evidence"},
	} {
		t.Run(name, func(t *testing.T) {
			config := configFor(t, r)
			cosigned := first.Note + rogue.Must(Open(config)).post(t, first.WitnessRequest(0).Bytes(), 200).Body.String()
			w := rogue.Must(Open(config)) // a restart
			out := w.post(t, c.body, c.status)
			if c.status == 409 && (out.Header().Get("Content-Type") != "text/x.tlog.size" ||
				out.Body.String() != fmt.Sprintln(first.Size)) {
				t.Errorf("got 409 with %v and %q, want the size %d as text/x.tlog.size", out.Header(), out.Body, first.Size)
			}
			shown := w.do("GET", "/"+wire.OriginHash(r.Origin)+"/checkpoint", nil).Body.String()
			if c.status != 200 && shown != cosigned {
				t.Errorf("after a refusal the witness shows %q, want %q", shown, cosigned)
			}

			// Only a proved fork sets the fork metric, and its evidence must be valid for an auditor.
			dir := rogue.Must(MakeLogDir(config.Data, r.Origin))
			evidence := ""
			for _, f := range rogue.Must(os.ReadDir(string(dir)))[1:] { // the first file is the checkpoint
				evidence += f.Name()
			}

			forked := evidence == "fork.evidence"
			all := prometheus.NewRegistry()
			all.MustRegister(metric.CollectorFunc(w.Collect))
			scrape := httptest.NewRecorder()
			promhttp.HandlerFor(all, promhttp.HandlerOpts{}).ServeHTTP(scrape, httptest.NewRequest("GET", "/metrics", nil))
			metrics := scrape.Body.String()
			if strings.Contains(metrics, `forked{origin="rogue.example/xz"} 1`) != forked {
				t.Errorf("want the metric forked to be set: %t, got:\n%s", forked, metrics)
			}

			file, _ := os.ReadFile(dir.FilePath(evidence))
			if evidence != c.evidence {
				t.Errorf("the witness stored %q, want %q", evidence, c.evidence)
			}
			if _, err := audit.Check(bytes.NewReader(file), config.Trust); (err == nil) != forked {
				t.Errorf("checking the stored file: got %v, want valid evidence: %t", err, forked)
			}
		})
	}
}

// The witness also cosigns logs that are not registries. They may have any origin, and extension lines in their checkpoints.
func TestWitnessCosignsNonRegistryLog(t *testing.T) {
	t.Parallel()
	r := rogue.New()
	r.Origin = "example.com/behind-the-sofa"
	config := configFor(t, r)
	w, v := rogue.Must(Open(config)), r.SealAndSnapshot()
	if out := w.do("GET", "/"+wire.OriginHash(r.Origin)+"/checkpoint", nil); out.Code != 404 {
		t.Errorf("before the first cosignature: got status %d, want 404", out.Code)
	}

	// A checkpoint of size 0 must have the root of the empty tree.
	w.post(t, []byte("old 0\n\n"+r.SignNote(proof.Checkpoint{Origin: r.Origin, Root: v.Root}.Text())), 422)
	w.post(t, v.WithReplacedLog(nil).WitnessRequest(0).Bytes(), 200)

	// A request from size 0 must have no proof.
	signed := r.SignNote(v.Text() + "an extension line\n")
	w.post(t, []byte("old 0\n"+v.Root.String()+"\n\n"+signed), 422)
	line := w.post(t, []byte("old 0\n\n"+signed), 200).Body.String()

	n, err := note.Open([]byte(signed+line), note.VerifierList(rogue.Must(formats.NewVerifierForCosignatureV1(config.Cosigner.Key()))))
	if err != nil || rogue.Must(formats.CoSigV1Timestamp(n.Sigs[0])).Sub(v.Time).Abs() > proof.MaxSkew {
		t.Errorf("verifying with transparency-dev/formats: got %+v, %v, want a valid cosignature of the current time", n, err)
	}
}

// A log may sign with any key type of C2SP tlog-checkpoint, without affecting the other logs in the trust file.
func TestWitnessCosignsLogsOfEachKeyType(t *testing.T) {
	t.Parallel()
	const origin = "other.example/log"
	edSecret, edPublic, err := note.GenerateKey(nil, origin)
	mustSucceed(err)
	mlSecret, mlPublic, err := formats.GenerateMLDSAKey(origin)
	mustSucceed(err)

	for name, c := range map[string]struct{ secret, public string }{
		"ML-DSA-44":           {mlSecret, mlPublic},
		"timestamped Ed25519": {edSecret, rogue.Must(formats.VKeyToCosignatureV1(edPublic))},
	} {
		t.Run(name, func(t *testing.T) {
			r := rogue.New()
			config := configFor(t, r)
			config.Trust = rogue.Must(proof.ParseLogs([]byte("log " + c.public + "\nlog " + r.VerifierKey())))
			w := rogue.Must(Open(config))
			w.post(t, r.SealAndSnapshot().WitnessRequest(0).Bytes(), 200)

			text := proof.Checkpoint{Origin: origin, Size: 5, Root: merkle.Hash{1}}.Text()
			signed := string(rogue.Must(note.Sign(&note.Note{Text: text}, rogue.Must(formats.NewSignerForCosignatureV1(c.secret)))))
			w.post(t, []byte("old 0\n\n"+strings.Replace(signed, "\n5\n", "\n6\n", 1)), 403)
			line := w.post(t, []byte("old 0\n\n"+signed), 200).Body.String()

			restarted := rogue.Must(Open(config))
			if shown := restarted.do("GET", "/"+wire.OriginHash(origin)+"/checkpoint", nil).Body.String(); shown != signed+line {
				t.Errorf("the witness shows %q, want %q", shown, signed+line)
			}
		})
	}
}

// The stored cosignature of an idle log is refreshed for monitors, but replaying a checkpoint does not cause a write each time.
func TestCosignatureOfIdleLogIsRefreshedPeriodically(t *testing.T) {
	t.Parallel()
	r := rogue.New()
	config := configFor(t, r)
	now := time.Now()
	config.Now = func() time.Time { return now }
	w, v := rogue.Must(Open(config)), r.SealAndSnapshot()
	want := w.post(t, v.WitnessRequest(0).Bytes(), 200).Body.String()

	for _, step := range []struct {
		wait   time.Duration
		stored bool
	}{{time.Minute, false}, {refreshInterval - time.Minute, true}, {time.Minute, false}, {time.Hour, true}, {-time.Hour, true}} {
		now = now.Add(step.wait)
		line := w.post(t, v.WitnessRequest(v.Size).Bytes(), 200).Body.String()
		if step.stored {
			want = line
		}

		for _, reader := range []*Witness{w, rogue.Must(Open(config))} {
			if shown := reader.do("GET", "/"+wire.OriginHash(r.Origin)+"/checkpoint", nil).Body.String(); shown != v.Note+want {
				t.Fatalf("after %s more: the witness shows %q, want the cosignature %q", step.wait, shown, want)
			}
		}
	}
}

// Eight forks of a log are submitted at once, and only one may be cosigned. Config.Approve blocks each request until all have
// passed the checks, so that they race to be stored.
func TestOnlyOneOfConcurrentForksIsCosigned(t *testing.T) {
	t.Parallel()
	const branches = 8
	r := rogue.New()
	config := configFor(t, r)
	var checked, work sync.WaitGroup
	checked.Add(branches)
	config.Approve = func(context.Context, string) error {
		checked.Done()
		checked.Wait()
		return nil
	}

	w := rogue.Must(Open(config))
	cosigned := make(chan string, branches)
	for i := range branches {
		f := r.Fork()
		f.AppendFillerLeaves(1 + i%2)
		work.Go(func() {
			v := f.SealAndSnapshot()
			if line, _ := w.AddCheckpoint(t.Context(), v.WitnessRequest(0)); line != "" {
				cosigned <- v.Note + line
			}
		})
	}
	work.Wait()
	stored := rogue.Must(Open(config)).log(r.Origin).last.Load()
	if len(cosigned) != 1 || <-cosigned != stored.Note {
		t.Errorf("want exactly one cosignature, of the stored checkpoint; %d are unread", len(cosigned))
	}
}

// A witness returns a cosignature only after it has stored the checkpoint, and fails to start if the stored file is damaged.
func TestWitnessStoresCheckpointBeforeReturningCosignature(t *testing.T) {
	t.Parallel()
	r := rogue.New()
	config := configFor(t, r)
	w := rogue.Must(Open(config))
	body := r.SealAndSnapshot().WitnessRequest(0).Bytes()
	path := rogue.Must(MakeLogDir(config.Data, r.Origin)).FilePath(checkpointFile)

	// A directory in place of the file makes the write fail.
	mustSucceed(os.Mkdir(path, 0o700))
	if out := w.post(t, body, 500); strings.Contains(out.Body.String(), "—") {
		t.Errorf("got %q, want no cosignature when the checkpoint cannot be stored", out.Body)
	}

	mustSucceed(os.Remove(path))
	w.post(t, body, 200)

	// Change the size in the stored checkpoint from 7 to 3.
	mustSucceed(os.WriteFile(path, bytes.Replace(rogue.Must(os.ReadFile(path)), []byte("\n7\n"), []byte("\n3\n"), 1), 0o600))
	if _, err := Open(config); !errors.Is(err, registry.Invalid) {
		t.Errorf("Open with a damaged checkpoint: got %v, want Invalid", err)
	}
}

// One key must not cosign under two names, such as a witness's and an auditor's.
func TestAuditorKeyIsRefusedAsWitnessKey(t *testing.T) {
	t.Parallel()
	r := rogue.New()
	config := configFor(t, r)
	text := "log " + r.VerifierKey() + "\nwitness auditor " + rogue.Must(NewCosigner("auditor.example", config.Cosigner.key)).Key() + "\n"
	config.Trust = rogue.Must(proof.ParseLogs([]byte(text)))
	if _, err := Open(config); err == nil || !strings.Contains(err.Error(), "knows this key as auditor.example") {
		t.Errorf("Open with an auditor's key: got %v, want an error that names the auditor", err)
	}
	if _, err := proof.ParseLogs([]byte(text + "witness one " + config.Cosigner.Key())); err == nil ||
		!strings.Contains(err.Error(), "a line above") {
		t.Errorf("trust file with one key under two names: got %v, want an error about the earlier line", err)
	}
}

// Arbitrary bytes before or after an honest checkpoint must not cause a server error, or make the witness report a fork.
func FuzzAddCheckpoint(f *testing.F) {
	r := rogue.New()
	w, v := rogue.Must(Open(configFor(f, r))), r.SealAndSnapshot()
	rogue.Must(w.AddCheckpoint(f.Context(), v.WitnessRequest(0)))
	next := r.SealAndSnapshot()
	f.Add(bytes.TrimSuffix(next.WitnessRequest(v.Size).Bytes(), []byte(next.Note)), "")
	f.Fuzz(func(t *testing.T, before []byte, after string) {
		out := w.do("POST", wire.PathAddCheckpoint, append(before, next.Note+after...))
		if _, accused := w.log(r.Origin).dir.FindEvidence(audit.Fork); accused || out.Code >= 500 {
			t.Errorf("got status %d, fork evidence %t, want no server error and no evidence", out.Code, accused)
		}
	})
}

// BenchmarkCosign measures the latency of a cosignature over HTTP. As a baseline, it alternates with a plain write and fsync of
// the same size.
func BenchmarkCosign(b *testing.B) {
	r := rogue.New()
	config := configFor(b, r)
	server := httptest.NewServer(rogue.Must(Open(config)).Handler())
	defer server.Close()

	bare := rogue.Must(os.Create(filepath.Join(config.Data, "bare")))
	defer bare.Close()
	w := client.Witness{URL: server.URL, Transport: server.Client().Transport}
	took := map[string][]time.Duration{}
	for old := int64(0); b.Loop(); {
		v := r.SealAndSnapshot()
		request, began := v.WitnessRequest(old), time.Now()
		line := rogue.Must(w.Add(b.Context(), request))
		took["cosign"] = append(took["cosign"], time.Since(began))
		old = v.Size

		began = time.Now()
		rogue.Must(rogue.Must(bare.WriteString(v.Note+line)), bare.Sync())
		took["fsync"] = append(took["fsync"], time.Since(began))
	}

	for name, all := range took {
		slices.Sort(all)
		b.ReportMetric(1000*all[len(all)*99/100].Seconds(), name+"-p99-ms")
	}
	b.ReportMetric(0, "ns/op")
}

func TestClientIsToldThatWitnessDiskIsFull(t *testing.T) {
	t.Parallel()
	r := rogue.New()
	config := configFor(t, r)
	config.Approve = func(context.Context, string) error {
		return registry.Errorf(registry.Unavailable, "%v", syscall.ENOSPC)
	}
	server := httptest.NewServer(rogue.Must(Open(config)).Handler())
	defer server.Close()

	_, err := client.Witness{URL: server.URL, Transport: server.Client().Transport}.Add(t.Context(), r.SealAndSnapshot().WitnessRequest(0))
	if cause.Of(err) != cause.DiskFull || cause.IsLocalOSError(err) {
		t.Errorf("got %v with the cause %q, want the witness's full disk", err, cause.Of(err))
	}
}
