package api

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/labstack/echo/v5"

	"github.com/dcann/dcann/internal/lookup"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/memnet"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// longHistory creates a passport whose history fills more than two pages of wire.MaxPageBytes. n is the number of operations. All
// strands are disclosed, and every operation includes them.
func (f *fixture) longHistory() (id registry.ID, n int) {
	f.Helper()
	p, _ := f.passport()
	var disclosures []registry.Disclosure
	var digests []registry.Digest
	for i := range registry.MaxStrands {
		d, err := registry.NewDisclosure(registry.Strand{
			ID: fmt.Sprintf("s%d", i), Provider: p.id, Path: fmt.Sprintf("s/%d", i), Visibility: registry.Public, Class: []string{dpvClass},
			Tags: []string{strings.Repeat("a", 32), strings.Repeat("b", 32), strings.Repeat("c", 32)},
		})
		if err != nil {
			f.Fatal(err)
		}
		disclosures = append(disclosures, d)
		digests = append(digests, d.Digest)
	}

	p.record.Strands = registry.PadStrands(digests)
	p.update(nil, disclosures[:32]...)
	p.update(nil, disclosures[32:]...)
	var body []byte
	for n = int(p.seq) + 1; n < 90; n++ {
		op := p.sign(nil)
		body = fmt.Appendf(body, "%q\n", op.Bytes())
		p.head, p.seq = op.Name, op.Seq
	}

	for _, line := range ndjson[wire.BatchLine](f, f.post(wire.PathBatch, wire.TypeNDJSON, body).want(f, http.StatusOK).body) {
		if line.Status != http.StatusCreated {
			f.Fatalf("writing the history: got %+v, want status 201", line)
		}
	}
	return p.id, n
}

// A page of a long history ends when it reaches wire.MaxPageBytes, even if it has fewer entries than requested. Together, the
// pages must contain every operation.
func TestHistoryPageIsLimitedByBytes(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})
		id, want := f.longHistory()
		pages, seqs := 0, []uint64{}
		for after := (*uint64)(nil); ; pages++ {
			a := f.get(wire.HistoryPath(id, after, wire.MaxPage)).want(t, http.StatusOK)
			if most := wire.MaxPageBytes + lookup.EntriesPerRenderStep*(wire.MaxOperation+1024); len(a.body) > most {
				t.Errorf("a page has %d bytes, want at most %d", len(a.body), most)
			}

			var h wire.History
			decode(t, a.body, &h)
			for _, e := range h.Operations {
				seqs = append(seqs, e.Seq)
			}

			after = h.Next
			if after == nil {
				break
			}
		}

		if len(seqs) != want || !slices.IsSorted(seqs) || pages < 2 {
			t.Errorf("%d pages before the last, with %v, want %d operations on 3 or more", pages, seqs, want)
		}
	})
}

// A page of organisations is rendered in steps. No organisation may be lost between two steps, and rendering must stop when the
// client disconnects.
func TestPagedListIncludesEveryOrganisation(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})
		const n = 2*lookup.EntriesPerRenderStep + 3
		for i := range n {
			f.organisation(fmt.Sprintf("Organisation %d", i), "https://v.example/")
		}

		// The table maps each page size to the number of pages that the n organisations fill.
		for limit, pages := range map[int]int{wire.MaxPage: 1, lookup.EntriesPerRenderStep + 2: 2, 5: 7} {
			seen := map[registry.ID]bool{}
			q := wire.OrganisationQuery{Status: registry.OrgPending, Limit: limit}
			for got := 1; ; got++ {
				var page wire.OrganisationPage
				decode(t, f.get(q.Path()).want(t, http.StatusOK).body, &page)
				for _, o := range page.Organisations {
					seen[o.ID] = true
				}
				q.After = page.Next
				if q.After == "" {
					if len(seen) != n || got != pages {
						t.Errorf("by %d: %d organisations on %d pages, want %d on %d", limit, len(seen), got, n, pages)
					}
					break
				}
			}
		}

		// A cancelled request stops after the first step.
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		c := echo.New().NewContext(httptest.NewRequestWithContext(ctx, http.MethodGet, "/", nil), httptest.NewRecorder())
		var rendered int
		err := f.ServePage(c, lookup.FreshnessHeaders{}, wire.MaxPage, func(ctx context.Context, p *lookup.ThrottledPage) error {
			cancel()
			err := recordHandlers{f.writes.localState}.renderOrganisations(ctx, p, state.OrganisationQuery{})
			rendered = wire.MaxPage - p.Left
			return err
		})
		if !errors.Is(err, context.Canceled) || rendered != lookup.EntriesPerRenderStep {
			t.Errorf("cancelled request: got %d entries and %v, want %d and context.Canceled", rendered, err, lookup.EntriesPerRenderStep)
		}
	})
}

// requestWithoutReading requests path from the client address "from", and does not read the response.
func (f *fixture) requestWithoutReading(path, from string) net.Conn {
	f.Helper()
	c, err := memnet.Dial(f.Context(), "tcp", strings.TrimPrefix(f.url, "http://"))
	if err != nil {
		f.Fatal(err)
	}
	f.Cleanup(func() { c.Close() })
	if _, err := fmt.Fprintf(c, "GET %s HTTP/1.1\r\nHost: x\r\nX-Forwarded-For: %s\r\n\r\n", path, from); err != nil {
		f.Fatal(err)
	}
	return c
}

// Responses that a client never reads must stay within the memory budget, and must leave memory for other addresses. The server
// drops these responses after the write timeout.
func TestUnreadResponsesStayWithinMemoryBudget(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		const memory = 32 << 20
		f := newFixture(t, fixtureOptions{
			api: func(c *Config) {
				trustLoopbackProxy(c)
				c.MemoryBytes = memory
				c.WriteTimeout = 2 * time.Second
			},
			server: func(s *http.Server) { s.WriteTimeout = 0 },
		})

		id, _ := f.longHistory()
		path := wire.HistoryPath(id, nil, wire.MaxPage)
		b := f.Limits.Memory

		// One address asks for eleven large pages, and reads none. It may hold a quarter of the budget.
		first := f.requestWithoutReading(path, "192.0.2.1")
		for range 10 {
			synctest.Wait()
			f.requestWithoutReading(path, "192.0.2.1")
		}
		synctest.Wait()
		if held := heldBy(b, "192.0.2.1"); held == 0 || held > memory/4 {
			t.Errorf("one address holds %d bytes of %d, want some, and at most a quarter", held, memory)
		}

		// That address is now refused, while another one is served.
		if p := f.get(path, "X-Forwarded-For", "192.0.2.1").problem(t, registry.Quota); p.RetryAfter != 2 {
			t.Errorf("beyond the share: got %+v, want RetryAfter 2", p)
		}
		f.get(wire.HistoryPath(id, nil, 1), "X-Forwarded-For", "198.51.100.1").want(t, http.StatusOK)

		// After WriteTimeout, the server frees the memory and closes the connections.
		testkit.Eventually(t, "the answers to be given up", func() bool { return b.Used() == 0 })
		_ = first.SetReadDeadline(time.Now().Add(patience))
		if n, err := io.Copy(io.Discard, first); errors.Is(err, os.ErrDeadlineExceeded) || n >= wire.MaxPageBytes {
			t.Errorf("late read: got %d bytes, then %v, want a connection closed within the page", n, err)
		}
	})
}

// Many unread responses on one HTTP/2 connection count towards the memory budget as if they were on separate connections.
func TestUnreadHTTP2ResponsesStayWithinMemoryBudget(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		const memory = 32 << 20
		protocols := new(http.Protocols)
		protocols.SetUnencryptedHTTP2(true)
		protocols.SetHTTP1(true)
		f := newFixture(t, fixtureOptions{
			api: func(c *Config) {
				trustLoopbackProxy(c)
				c.MemoryBytes = memory
			},
			server: func(s *http.Server) { s.Protocols = protocols },
		})

		id, _ := f.longHistory()
		http2Only := new(http.Protocols)
		http2Only.SetUnencryptedHTTP2(true)
		client := &http.Client{Transport: &http.Transport{
			DialContext:        memnet.Dial,
			Protocols:          http2Only,
			DisableCompression: true,
			HTTP2:              &http.HTTP2Config{MaxReceiveBufferPerStream: 64 << 10, MaxReceiveBufferPerConnection: 1 << 20},
		}}
		t.Cleanup(client.CloseIdleConnections)

		// No body is read, so the responses pile up until the address has used its quarter of the budget.
		refused := 0
		for range 10 {
			req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, f.url+wire.HistoryPath(id, nil, wire.MaxPage), nil)
			if err != nil {
				t.Fatal(err)
			}

			req.Header.Set("X-Forwarded-For", "192.0.2.1")
			res, err := client.Do(req)
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { res.Body.Close() })
			if res.ProtoMajor != 2 {
				t.Fatalf("got %s, want HTTP/2", res.Proto)
			}
			if res.StatusCode == http.StatusTooManyRequests {
				refused++
			}
		}

		if held := heldBy(f.Limits.Memory, "192.0.2.1"); refused == 0 || held > memory/4 {
			t.Errorf("%d of 10 were refused and %d bytes of %d are held, want a refusal and at most a quarter", refused, held, memory)
		}
	})
}
