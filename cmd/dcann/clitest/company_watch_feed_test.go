package clitest

import (
	"context"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
)

// watchedCountry is a fake registry whose node can be made to fail.
type watchedCountry struct {
	*rogue.Registry
	url     string
	view    atomic.Pointer[rogue.Snapshot]
	refuses atomic.Pointer[string] // requests with this path prefix get status 502
	lookups atomic.Int64           // counts the requests for records or their bundles
}

func newWatchedCountry(t *testing.T, code registry.Country) *watchedCountry {
	c := &watchedCountry{Registry: rogue.NewForCountry(code)}
	node := newServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == wire.PathBundles || strings.HasPrefix(r.URL.Path, wire.PathRecords) {
			c.lookups.Add(1)
		}
		if prefix := c.refuses.Load(); prefix != nil && strings.HasPrefix(r.URL.Path, *prefix) {
			w.WriteHeader(http.StatusBadGateway)
			return
		}
		c.view.Load().ServeHTTP(w, r)
	}))
	t.Cleanup(node.Close)
	c.url = node.URL
	return c
}

// watchScene is the fixture for "dcann watch". A company's customers have their passports in one country, and their provider in
// another.
type watchScene struct {
	*person
	home, abroad *watchedCountry
	customers    []registry.ID
	sealed       time.Time
	watch        backgroundCommand
}

// enoughToFollow is a customer count at which "dcann watch" follows a registry's log instead of polling. The number includes a
// margin, so that a test can remove a few customers.
const enoughToFollow = 105

func newWatchScene(t *testing.T, customers int) *watchScene {
	s := &watchScene{home: newWatchedCountry(t, "xz"), abroad: newWatchedCountry(t, "xy")}
	s.person = newPerson(t, s.home.url)
	for range customers {
		s.customers = append(s.customers, s.home.AddCustomer(s.abroad.Registry))
	}
	s.publish()
	s.writeTrust()
	s.writeList(s.customers)
	return s
}

func (s *watchScene) publish() {
	s.home.view.Store(new(s.home.SealAndSnapshot()))
	s.abroad.view.Store(new(s.abroad.SealAndSnapshot()))
	s.sealed = time.Now()
}

func (s *watchScene) writeTrust() {
	s.writeFile("trust.txt", fmt.Sprintf("log %s %s\nlog %s %s\nquorum none\n", s.home.VerifierKey(), s.home.url, s.abroad.VerifierKey(), s.abroad.url))
}

func (s *watchScene) writeList(ids []registry.ID) {
	text := "name,passport\n"
	for _, id := range ids {
		text += "Customer," + string(id) + "\n"
	}
	s.writeFile("customers.csv", text)
}

// The pass method sleeps for the duration d. Meanwhile, both registries publish a checkpoint once a minute, as idle registries
// do.
func (s *watchScene) pass(d time.Duration) {
	for range d / time.Second {
		time.Sleep(time.Second)
		if time.Since(s.sealed) >= time.Minute {
			s.publish()
		}
	}
}

func (s *watchScene) removeKey(id registry.ID) {
	record := *s.home.HeadOperation(id).Record
	record.Keys = nil
	s.home.UpdateOrDeactivate(id, &record)
	s.publish()
}

func (s *watchScene) args(flags string) []string {
	return s.words("watch ./customers.csv --wallet ./company --trust ./trust.txt %s", flags)
}

func (s *watchScene) runOnce(flags string) commandResult {
	var stdout, stderr strings.Builder
	code := run(s.t.Context(), s.args("--until-now "+flags), nil, &stdout, &stderr, nil)
	return commandResult{s.t, code, stdout.String(), stderr.String()}
}

func (s *watchScene) startTable() {
	s.watch = startCommand(s.t, nil, s.args("--table")...)
	s.pass(15 * time.Second)
	s.expectUsable("the first results", len(s.customers), "grant-1")
}

// The method "usable" builds a table of records from the output of "dcann watch", like the example consumer in the manual. It
// returns the records that are marked as fresh, or none if the last heartbeat has expired.
func (s *watchScene) usable() map[registry.ID]string {
	type line struct {
		Event  string         `json:"event"`
		ID     registry.ID    `json:"id"`
		Record jsontext.Value `json:"record"`
		Fresh  bool           `json:"fresh"`
		Until  time.Time      `json:"until"`
	}

	rows := map[registry.ID]line{}
	var until time.Time
	for text := range strings.Lines(s.watch.CapturedOutput()) {
		var l line
		if err := json.Unmarshal([]byte(text), &l); err != nil && text[0] == '{' {
			s.t.Fatalf("%s: %v", text, err)
		}
		switch l.Event {
		case "result":
			rows[l.ID] = l
		case "freshness":
			rows[l.ID] = line{Record: rows[l.ID].Record, Fresh: l.Fresh}
		case "removed":
			delete(rows, l.ID)
		case "heartbeat":
			until = l.Until
		}
	}

	records := map[registry.ID]string{}
	for id, row := range rows {
		if row.Fresh && time.Now().Before(until) {
			records[id] = string(row.Record)
		}
	}
	return records
}

// expectUsable checks how many usable records contain the given text.
func (s *watchScene) expectUsable(when string, want int, text string) {
	s.t.Helper()
	got := 0
	for _, record := range s.usable() {
		if strings.Contains(record, text) {
			got++
		}
	}
	if got != want {
		s.t.Fatalf("%s: %d usable records have %q, want %d", when, got, text, want)
	}
}

// expectRemovedKey removes a customer's key, waits for the given duration, and checks that "dcann watch" has reported the new
// record.
func (s *watchScene) expectRemovedKey(when string, id registry.ID, after time.Duration) {
	s.t.Helper()
	s.removeKey(id)
	s.pass(after)
	if record := s.usable()[id]; record == "" || strings.Contains(record, "grant-1") {
		s.t.Fatalf("%s: the usable record is %q after %s, want one without the key", when, record, after)
	}
}

func (s *watchScene) expectPrinted(text string, want bool) {
	s.t.Helper()
	if got := strings.Contains(s.watch.CapturedOutput(), text); got != want {
		s.t.Fatalf("the output has %q: %t, want %t", text, got, want)
	}
}

func TestWatchSkipsUnchangedRecordsWhenReadingLog(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		s := newWatchScene(t, 0)

		// Create a record that was changed with a weaker rotation key almost 72 hours ago, so that the change becomes final in
		// two minutes. Backdating the change needs a new registry, because a registry's clock cannot go back.
		s.home.Registry = rogue.New()
		s.home.Skew = 2*time.Minute - 72*time.Hour
		undoable := s.home.CreateRecord(rogue.PassportWithKeys())
		for range 2 {
			record := *s.home.HeadOperation(s.home.Alice).Record
			record.Rotation = []jws.Multikey{testkit.Key().Public().Multikey(), record.Rotation[0]}
			s.home.UpdateOrDeactivate(undoable, &record)
		}
		s.home.Skew = 0
		for range enoughToFollow {
			s.customers = append(s.customers, s.home.AddCustomer(s.abroad.Registry))
		}
		s.customers = append(s.customers, undoable)
		s.publish()
		s.writeTrust()
		s.writeList(s.customers)

		s.startTable()
		s.expectUsable("before finalAt", 1, "finalAt")
		s.home.lookups.Store(0)
		s.pass(3 * time.Minute)
		s.expectUsable("after finalAt", 0, "finalAt")
		s.expectRemovedKey("in an idle country", s.customers[0], 3*time.Second)
		if n := s.home.lookups.Load(); n != 2 {
			t.Errorf("%d lookups in three minutes, want one for finalAt and one for the key", n)
		}
		s.expectPrinted(`"changes":[{"what":"key","name":"grant-1",`, true)
		s.expectPrinted(`"fresh":false`, false)

		s.abroad.SetVaultEndpoint("https://new.example/")
		s.publish()
		s.pass(4 * time.Second)
		s.expectUsable("after the provider's move", enoughToFollow, "https://new.example/")

		s.watch.SignalAndWait(os.Interrupt)
		s.pass(10 * time.Second)
		s.expectUsable("after the command's end", 0, "")
	})
}

func TestWatchKeepsCustomerTableCorrectDuringDisruptions(t *testing.T) {
	for name, scene := range map[string]func(*watchScene){
		"the country is down": func(s *watchScene) {
			s.home.refuses.Store(new("/"))
			s.pass(90*time.Second - time.Since(s.sealed))
			s.expectUsable("90 s after the last seal", 0, "")
			s.expectPrinted("WARNING: no new answer", true)

			s.home.refuses.Store(nil)
			s.expectRemovedKey("after the outage", s.customers[0], 30*time.Second)
			s.expectUsable("after the outage", len(s.customers), "")
			s.expectPrinted("all identifiers have an answer again", true)
		},
		"the provider's country is down": func(s *watchScene) {
			s.abroad.refuses.Store(new("/"))
			s.pass(25 * time.Second)
			s.expectRemovedKey("during the outage", s.customers[0], 5*time.Second)
			s.expectUsable("during the outage", len(s.customers), "country-unreachable")

			s.abroad.refuses.Store(nil)
			s.pass(30 * time.Second)
			s.expectUsable("after the outage", len(s.customers), "https://vault.example/")
		},
		"only the log cannot be read": func(s *watchScene) {
			s.home.refuses.Store(new("/tile/entries"))
			s.expectRemovedKey("by a round", s.customers[0], 25*time.Second)
		},
		"a restore starts a new log": func(s *watchScene) {
			s.home.Registry = s.home.RestoreFromBackup(s.home.Registry)
			s.removeKey(s.customers[0])
			// Append more leaves after the key removal. A watcher that read only the end of the new log would miss the removal.
			s.home.AppendFillerLeaves(300)
			s.publish()
			s.writeTrust()
			s.pass(14 * time.Second)
			s.expectUsable("after the recheck", len(s.customers)-1, "grant-1")
			s.expectRemovedKey("in the new log", s.customers[1], 3*time.Second)
		},
		"the list changes": func(s *watchScene) {
			for _, part := range [][]registry.ID{nil, s.customers[:3], s.customers} { // simulates a file that is written slowly
				s.writeList(part)
				s.pass(5 * time.Second)
				s.expectUsable("while the list is written", len(s.customers), "")
			}
			s.pass(15 * time.Second)
			s.expectPrinted(`"removed"`, false)

			s.writeList(slices.Concat(s.customers[2:], []registry.ID{s.home.Alice}))
			s.pass(25 * time.Second)
			s.expectUsable("after two have left, and one has joined", len(s.customers)-1, "")
			s.expectUsable("the new customer", 1, string(s.home.Alice))

			s.removeKey(s.customers[0])
			s.writeList(s.customers)
			s.pass(10 * time.Second)
			s.expectPrinted(`"changes":[{"what":"key","name":"grant-1",`, true)
		},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				s := newWatchScene(t, enoughToFollow)
				s.startTable()
				s.expectPrinted("following the log of country xy", true)
				scene(s)
			})
		})
	}
}

func TestWatchUsesPollingIfCustomersAreFew(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		s := newWatchScene(t, 10)
		s.startTable()
		s.pass(70 * time.Second)
		s.expectRemovedKey("by a round", s.customers[0], 6*time.Second)
		s.expectPrinted("following", false)
		s.expectPrinted(`"fresh":false`, false)
		if n := strings.Count(s.watch.CapturedOutput(), `"event":"result"`); n != 11 {
			t.Errorf("%d results, want the first ten and one change", n)
		}

		s.home.refuses.Store(new("/"))
		s.pass(90*time.Second - time.Since(s.sealed))
		s.expectUsable("in an outage", 0, "")
		s.watch.SignalAndWait(os.Interrupt)

		// With --table, a new run prints all results again, although its state file already has them.
		s.home.refuses.Store(nil)
		s.runOnce("--table").expect(program.ExitOK, `{"event":"start"`, string(s.customers[9]), `"fresh":true`, `"until"`, `!"changes"`)
		s.runOnce("--table -o text").expect(program.ExitUsage, "leave out -o text")
	})
}

// dyingWriter accepts a fixed number of bytes, and then fails like a pipe to a killed process.
type dyingWriter struct {
	to   io.Writer
	left int
}

func (w *dyingWriter) Write(p []byte) (int, error) {
	n, _ := w.to.Write(p[:min(len(p), w.left)])
	if w.left -= n; n < len(p) {
		return n, errors.New("killed")
	}
	return n, nil
}

// Each run is stopped at a random time, or at a random byte of its output. It can thus die between printing a change and saving
// its state.
func TestWatchLosesNoChangeWhenInterrupted(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		checkWatchLosesNoChange(t, func(s *watchScene, random *rand.Rand, meanwhile func()) string {
			ctx, kill := context.WithCancel(t.Context())
			var printed strings.Builder
			ended := make(chan int)
			stdout := &dyingWriter{&printed, random.IntN(1500)}
			go func() { ended <- run(ctx, s.args(""), nil, stdout, io.Discard, nil) }()

			meanwhile()
			kill()
			<-ended
			return printed.String()
		})
	})
}

// checkWatchLosesNoChange removes keys between and during runs of "dcann watch", and checks that each removal is reported.
// runAndKill performs one interrupted run, and returns its output.
func checkWatchLosesNoChange(t *testing.T, runAndKill func(s *watchScene, random *rand.Rand, meanwhile func()) string) {
	t.Logf("SEED=%d", testkit.FaultSeed())
	random := rand.New(rand.NewPCG(testkit.FaultSeed(), 0))
	s := newWatchScene(t, enoughToFollow)
	s.runOnce("").expect(program.ExitOK)

	var removed []registry.ID
	removeSome := func() {
		for range 3 {
			removed = append(removed, s.customers[len(removed)])
			s.removeKey(removed[len(removed)-1])
		}
	}

	printed := ""
	for range 8 {
		removeSome()
		output := runAndKill(s, random, func() {
			time.Sleep(time.Duration(random.Int64N(int64(time.Second))))
			removeSome()
			time.Sleep(time.Duration(random.Int64N(int64(3 * time.Second))))
		})
		printed += output[:strings.LastIndex(output, "\n")+1]
	}
	printed += s.runOnce("").stdout

	for _, id := range removed {
		if !strings.Contains(printed, string(id)+"  key grant-1 is gone") {
			t.Errorf("the removed key of %s was never reported", id)
		}
	}
}
