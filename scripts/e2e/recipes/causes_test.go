//go:build e2e

package recipes

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/sitetest"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/scripts/e2e"
)

// Each client library must report the cause code with which a real node rejects a write.
func TestLibrariesExposeWhyWriteWasRejected(t *testing.T) {
	testkit.SkipIfShort(t)
	t.Parallel()
	t.Run("one node", testCausesOfOneNode)
	t.Run("cluster", testCausesOfCluster)
}

func testCausesOfOneNode(t *testing.T) {
	t.Parallel()
	s := causeSite{Site: sitetest.New(t)}
	s.node = s.StartSingleNode()
	restart := func(flags string) {
		s.StopServer("xa/n1", syscall.SIGTERM)
		s.StartServer("xa/n1", "serve --config xa/n1/node.yaml --min-free 32MiB %s", flags)
		s.AwaitResponseContaining(s.node+wire.PathReady, "")
	}

	s.expectCause("strand-limit", trial{object: s.useUpStrandLimit()})
	s.expectCause("record-limit", trial{object: s.useUpRecordLimit()})

	restart("--limit-loopback --creations-per-hour 1")
	stored := s.newCreate(testkit.Key()).Bytes()
	s.Must(s.submit(s.node, stored))
	s.expectCause("creation-limit", trial{object: s.newCreate(testkit.Key()).Bytes()})

	restart("--limit-loopback --requests-per-second 1")
	s.expectCause("rate-limit", trial{object: stored})

	restart("--shutdown-delay 1h")
	s.Running["xa/n1"].Signal(syscall.SIGTERM)
	s.RetryUntilOK(testkit.ConditionAsErrorFunc("the node drains", func() bool {
		status, _, _ := sitetest.Get(s.node + wire.PathReady)
		return status == http.StatusServiceUnavailable
	}))
	s.expectCause("stopping", trial{object: stored, probeReadiness: true}) // a draining node still accepts writes
	s.StopServer("xa/n1", syscall.SIGKILL)

	s.StartServer("xa/n1", "serve --config xa/n1/node.yaml --min-free 1000000GiB")
	e2e.AwaitLog(t, s.Running["xa/n1"].Process, "refusing writes")
	s.expectCause("disk-full", trial{object: s.newCreate(testkit.Key()).Bytes()})
}

func testCausesOfCluster(t *testing.T) {
	t.Parallel()
	s := causeSite{Site: sitetest.New(t)}
	urls := s.InitCluster("xa", 3)
	s.node = urls[0]
	for _, node := range []string{"xa/n1", "xa/n2", "xa/n3"} {
		// This election timeout is long enough for the leader to propose a write after its followers freeze, before it steps
		// down.
		s.StartServer(node, "serve --config %s/node.yaml --min-free 32MiB --election-timeout 2500ms", node)
	}

	s.expectCause("outcome-unknown", trial{frozen: []string{"xa/n2", "xa/n3"}, prepare: func() []byte {
		s.AwaitHealthy(urls)
		s.RetryUntilOK(func() error { return s.TryMakeLeader("n1") })
		s.RetryUntilOK(func() error { return s.submit(s.node, s.newCreate(testkit.Key()).Bytes()) })
		return s.newCreate(testkit.Key()).Bytes()
	}})

	s.StopServer("xa/n2", syscall.SIGKILL)
	s.StopServer("xa/n3", syscall.SIGKILL)
	s.AwaitResponseContaining(s.node+wire.PathMetrics, "dcann_raft_leader_known 0\n")
	s.expectCause("no-leader", trial{object: s.newCreate(testkit.Key()).Bytes()})
}

// A causeSite is a test site with a node that is made to reject writes.
type causeSite struct {
	*sitetest.Site
	node string // that node's URL
}

// A trial describes a write that the node will reject.
type trial struct {
	object         []byte
	prepare        func() []byte // if set, builds the object before each library's call
	frozen         []string      // nodes that are suspended during the write
	probeReadiness bool          // request /readyz instead of sending the write
}

// expectCause makes one call with each library through a relay. Both the node's response and the library's error must have the
// given cause code.
func (s causeSite) expectCause(code string, tr trial) {
	t := s.T
	t.Helper()
	sent := make(chan string, 1)
	objects := make(chan []byte, 1)
	relay := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		sent <- s.relay(w, tr, <-objects)
	}))
	defer relay.Close()

	for name, call := range s.libraryCalls(relay.URL) {
		object := tr.object
		if tr.prepare != nil {
			object = tr.prepare()
		}
		objects <- object
		got := strings.TrimSpace(call(object))

		select {
		case byNode := <-sent:
			if got != code || byNode != code {
				t.Errorf("the node sent the cause %q, and %s read %q: expected %s", byNode, name, got, code)
			}
		default:
			t.Fatalf("%s sent no request: %s", name, got)
		}
	}
}

// libraryCalls returns a function for each library. The function makes one call to url, and returns the error's cause code. The
// company libraries cannot write to a registry, so they look up a record instead. The relay answers that lookup with the node's
// response to the write.
func (s causeSite) libraryCalls(url string) map[string]func(object []byte) string {
	t := s.T
	const testdata = "scripts/e2e/recipes/testdata/"
	id := string(s.newCreate(testkit.Key()).ID)
	key := s.Path("xa/accreditation.pem") // any key will do

	return map[string]func([]byte) string{
		"Go": func(object []byte) string {
			err := s.submit(url, object)
			if refusal, ok := errors.AsType[*registry.Error](err); ok {
				return refusal.CauseCode()
			}
			return fmt.Sprint(err)
		},
		"JavaScript": func(object []byte) string {
			how := wire.SubmissionOf(object)
			return e2e.Run(t, "", nil, "node", testdata+"causes.mjs", "submit", url, how.Path, how.Type, string(object))
		},
		"JavaScript's company library": func([]byte) string {
			return e2e.Run(t, "", nil, "node", testdata+"causes.mjs", "resolve", url, id, key)
		},
		"Python": func([]byte) string {
			return e2e.Run(t, "", []string{"PYTHONPATH=registry/client/python"}, "/usr/bin/python3", "-B", testdata+"causes.py", url, id, key)
		},
	}
}

// The method relay repeats the write until the node rejects it, and copies that response to w. It returns the response's cause
// code.
func (s causeSite) relay(w http.ResponseWriter, tr trial, object []byte) string {
	for _, node := range tr.frozen {
		s.Running[node].Signal(syscall.SIGSTOP)
		defer s.Running[node].Signal(syscall.SIGCONT)
	}

	c := &http.Client{Timeout: sitetest.Timeout}
	how := wire.SubmissionOf(object)
	send := func() (*http.Response, error) { return c.Post(s.node+how.Path, how.Type, bytes.NewReader(object)) }
	if tr.probeReadiness {
		send = func() (*http.Response, error) { return c.Get(s.node + wire.PathReady) }
	}

	for range 100 { // a rate limit lets the first few writes through
		res, err := send()
		if err != nil {
			return err.Error()
		}
		body, _ := io.ReadAll(res.Body)
		res.Body.Close()
		if res.StatusCode < http.StatusBadRequest {
			continue
		}

		maps.Copy(w.Header(), res.Header)
		w.WriteHeader(res.StatusCode)
		_, _ = w.Write(body)

		var problem wire.Problem
		if json.Unmarshal(body, &problem) != nil || problem.Cause == "" {
			return string(body)
		}
		return problem.Cause
	}
	return "none: it accepts the write"
}

func (s causeSite) submit(url string, object []byte) error {
	c, err := client.New(url, client.Options{Timeout: sitetest.Timeout})
	s.Must(err)
	defer c.Close()
	_, err = c.Submit(s.T.Context(), object)
	return err
}

func (s causeSite) newCreate(key jws.PrivateKey) *registry.Operation {
	record := &registry.Record{Kind: registry.Passport, Rotation: []jws.Multikey{key.Public().Multikey()}, Strands: registry.PadStrands(nil)}
	op, err := registry.Content{Act: registry.Create, Country: "xa", Iat: time.Now().Unix(), Record: record}.Sign(key)
	s.Must(err)
	return op
}

// useUp keeps submitting objects from the callback, and returns the first object that exceeds a quota.
func (s causeSite) useUp(next func() []byte) []byte {
	for range 100 {
		object := next()
		err := s.submit(s.node, object)
		if errors.Is(err, registry.Quota) {
			return object
		}
		s.Must(err)
	}
	s.T.Fatal("100 writes reach no quota")
	return nil
}

// useUpRecordLimit updates a passport until it reaches its quota, and returns the rejected update.
func (s causeSite) useUpRecordLimit() []byte {
	key := testkit.Key()
	op := s.newCreate(key)
	s.Must(s.submit(s.node, op.Bytes()))

	return s.useUp(func() []byte {
		var err error
		op, err = registry.Content{Act: registry.Update, ID: op.ID, Prev: op.Name, Seq: op.Seq + 1, Iat: op.Iat, Record: op.Record}.Sign(key)
		s.Must(err)
		return op.Bytes()
	})
}

// useUpStrandLimit accepts and withdraws a strand until it reaches its quota, and returns the rejected statement.
func (s causeSite) useUpStrandLimit() []byte {
	vault := s.RegisterProvider()
	passport, strand := s.CreatePassportWithStrand(s.node, "alice", vault)
	key, err := wallet.ReadKey(s.Path("vault-sign.pem"))
	s.Must(err)

	accepted := false
	content := registry.AcceptanceContent{Iss: registry.ID(vault), Sub: registry.ID(passport), Strand: strand, Accepted: &accepted,
		Iat: time.Now().Unix()}
	return s.useUp(func() []byte {
		accepted = !accepted
		content.Iat++
		statement, err := content.Sign(key, "sign-1")
		s.Must(err)
		return []byte(statement.Compact())
	})
}
