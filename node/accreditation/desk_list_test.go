package accreditation_test

import (
	"fmt"
	"html"
	"net/http"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit/memnet"
	"github.com/dcann/dcann/registry"
)

// slowList is a proxy that makes a small registry list its organisations like a large one: slowly, and in many pages.
type slowList struct {
	url       string
	scans     atomic.Int32 // requests for the first page
	pageDelay atomic.Int64 // a time.Duration
	broken    atomic.Bool  // requests for the list fail
	down      atomic.Bool  // all requests fail
}

func (c *country) newSlowList() *slowList {
	backend := c.newProxy()
	l := new(slowList)
	server := memnet.Serve(c.t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/v1/organisations" && !l.down.Load() {
			backend.ServeHTTP(w, r)
			return
		}
		if l.broken.Load() || l.down.Load() {
			http.Error(w, "bad gateway", http.StatusBadGateway)
			return
		}

		query := r.URL.Query()
		if !query.Has("after") {
			l.scans.Add(1)
		}
		query.Set("limit", "1")
		r.URL.RawQuery = query.Encode()
		time.Sleep(time.Duration(l.pageDelay.Load()))
		backend.ServeHTTP(w, r)
	}))
	l.url = server.URL
	return l
}

func (l *slowList) expectScans(t *testing.T, when string, want int32) {
	t.Helper()
	if got := l.scans.Load(); got != want {
		t.Errorf("%s: the desk has read the whole list %d times, want %d", when, got, want)
	}
}

func TestClerkPageCachesOrganisationList(t *testing.T) {
	inCountry(t, func(t *testing.T, c *country) {
		first := c.apply("Evergreen")
		list := c.newSlowList()
		link, _ := c.startDesk(list.url, t.TempDir())
		time.Sleep(10 * time.Second)
		list.expectScans(t, "before any request", 0)

		browse(t, link, nil, 200, "This list is less than a minute old")
		page, form := fillIn(t, link, first, "declined", "unknown")
		browse(t, page, form, 200, "Declined (1)")

		// Two organisations with similar names apply after the list was read. Once the first is approved, the page of the second
		// warns about the resemblance.
		bank := c.apply("Sparkasse")
		imitator := c.apply("Sparkase")
		page, form = fillIn(t, link, bank, "approved", "")
		browse(t, page, form, 200, "Approved (1)")
		browse(t, link+"application?id="+string(imitator), nil, 200, "<bdi>Sparkasse</bdi></a>, which is pending")

		// When an applicant is renamed, its row is updated, and its former name stops causing look-alike warnings.
		c.update(bank, named("Falcon"))
		browse(t, link+"application?id="+string(bank), nil, 200, "Changed since your decision")
		expectNoText(t, browse(t, link, nil, 200, "To review (2)"), "Look-alike", "Sparkasse")
		list.expectScans(t, "after views and decisions", 1)

		// No scan starts while nobody views the page. This registry's scans are fast, so the next page view waits for a new list
		// instead of showing the old one.
		c.apply("Tea Shop")
		time.Sleep(70 * time.Second)
		list.expectScans(t, "while idle", 1)
		browse(t, link, nil, 200, "Tea Shop")
		list.expectScans(t, "after a break", 2)

		// A failed refresh keeps the old list. The page reports the failure until a refresh succeeds.
		list.broken.Store(true)
		browse(t, link+"refresh", nil, 503, "The registry does not answer")
		browse(t, link+"decisions.json", nil, 503, "The registry does not answer")
		if got := browse(t, link, nil, 200, "could not be refreshed"); !strings.Contains(got, "Tea Shop") {
			t.Errorf("the last list is gone:\n%s", got)
		}
		list.broken.Store(false)
		if got := browse(t, link+"refresh?show=declined", nil, 200, "Evergreen"); strings.Contains(got, "could not be refreshed") {
			t.Errorf("the failure is still shown:\n%s", got)
		}
	})
}

func TestClerkPageDoesNotWaitForSlowRefresh(t *testing.T) {
	inCountry(t, func(t *testing.T, c *country) {
		approved := c.apply("Evergreen")
		for i := range 14 {
			c.apply(fmt.Sprint("Firm ", 100+i))
		}
		list := c.newSlowList()
		list.pageDelay.Store(int64(600 * time.Millisecond))
		link, _ := c.startDesk(list.url, t.TempDir())
		browse(t, link, nil, 200, "To review (15)")

		// The list is cached for ten times as long as its scan took. The last scan took 9 seconds.
		time.Sleep(70 * time.Second)
		browse(t, link, nil, 200, "This list is 1 minute old")
		list.expectScans(t, "within 90 seconds", 1)

		// Once the list has expired, a page view starts a background scan. Neither views nor decisions wait for it. From here on,
		// a scan takes longer than the server's write timeout.
		list.pageDelay.Store(int64(4 * time.Second))
		time.Sleep(20 * time.Second)
		began := time.Now()
		browse(t, link, nil, 200, "A newer one is loading")
		page, form := fillIn(t, link, approved, "approved", "")
		browse(t, page, form, 200, "Approved (1)")
		if waited := time.Since(began); waited >= time.Second {
			t.Errorf("the clerk has waited %v of virtual time for a scan, want no wait", waited)
		}

		// An application that the clerk opens near the end of the scan stays in the list, even if the scan has missed it.
		time.Sleep(55 * time.Second)
		late := c.apply("Latecomer")
		browse(t, link+"application?id="+string(late), nil, 200, "Latecomer")
		time.Sleep(15 * time.Second)
		browse(t, link, nil, 200, "Latecomer")
		list.expectScans(t, "after the scan in the background", 2)

		// The refresh link and both downloads wait for a new scan.
		c.apply("Evergreen Ltd")
		browse(t, link+"decisions.json", nil, 200, "since the decision: its name looks like")
		list.pageDelay.Store(int64(200 * time.Millisecond))
		c.apply("Tea Shop")
		browse(t, link+"refresh", nil, 200, "Tea Shop")
		c.apply("Falcon")
		browse(t, link+"queue.csv", nil, 200, "Falcon")
		list.expectScans(t, "after a refresh and two downloads", 5)
	})
}

func TestPaginationSkipsNoRowAfterConcurrentDecision(t *testing.T) {
	inCountry(t, func(t *testing.T, c *country) {
		var ids []registry.ID
		for i := range 52 {
			ids = append(ids, c.apply(fmt.Sprintf("Firm %02d", i)))
			time.Sleep(time.Second) // the list is sorted by time, so advance the virtual clock
		}
		link, _ := c.startDesk(c.url, t.TempDir())
		first := browse(t, link, nil, 200, "Firm 49")
		more := regexp.MustCompile(`href="./([^"]*)" rel="next"`).FindStringSubmatch(first)[1]

		page, form := fillIn(t, link, ids[0], "declined", "no papers")
		browse(t, page, form, 200, "Declined (1)")

		second := browse(t, link+html.UnescapeString(more), nil, 200, "")
		expectMatch(t, second, `(?s)Firm 50.*Firm 51`)
		expectNoText(t, second, "Firm 49", `rel="next"`)
	})
}
