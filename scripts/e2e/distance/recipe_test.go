//go:build e2e && linux

package distance

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/sitetest"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// The defaults of docs/recipes/customers.py.
const (
	recipeRate  = 50
	recipeBurst = 100 * recipeRate
)

// tableRun tests the customer table of a company that has customers in xa and xb, and follows the logs of both countries.
type tableRun struct {
	*World
	t        *testing.T
	resolver *Server
	table    *CustomerTable
	people   []*Person
	began    time.Time // a time just before the recipe started
}

// TestRecipeKeepsCustomerTableCurrent runs docs/recipes/customers.py against a resolver with default rate limits. It asserts
// the order and number of lookups, not their timing. With -v, it prints how long each key removal took to reach the table.
func TestRecipeKeepsCustomerTableCurrent(t *testing.T) {
	testkit.SkipIfShort(t)
	testkit.ToolPath(t, "python3")

	Run(t, sitetest.BinaryPath(t), Config{Nodes: 1, Users: []string{"company"}}, func(w *World) {
		r := newTableRun(t, w)
		for _, p := range r.people[:3] {
			r.removeKey("in "+string(p.home.Code), p)
		}
		r.restartCausesNoRecheck(r.people[3])

		stop := r.lookUpLive()
		r.addUnusableRows()
		last := r.addLastCustomer()
		r.overtake("beside unusable rows", r.people[4], "customers WHERE NOT clean AND due <= strftime('%s', 'now')")

		r.restoreCausesRecheck(r.people[5])
		r.overtake("during a recheck", last, "customers WHERE due = 0")
		r.awaitAll(r.people[:5])
		stop()
		r.checkPace()
	})
}

func newTableRun(t *testing.T, w *World) *tableRun {
	xa, xb := w.Countries[0], w.Countries[1]
	r := &tableRun{World: w, t: t}
	r.people = append(xb.NewPeople(1, xb.Vault), xa.NewPeople(1, xb.Vault)...)
	r.people = append(r.people, xa.NewPeople(4, xa.Vault)...)

	r.resolver = w.Site("company").StartResolver("--follow xa,xb --limit-loopback")
	r.began = time.Now()
	r.table = r.resolver.StartCustomerTable("")
	r.table.Query("CREATE TABLE lookups (id TEXT)")
	r.table.Query(`CREATE TRIGGER looked_up AFTER UPDATE OF due ON customers WHEN new.due > 0
		BEGIN INSERT INTO lookups VALUES (new.id); END`)

	for _, p := range r.people {
		r.table.Add(p.ID)
	}
	r.awaitAll(r.people)
	return r
}

func (r *tableRun) awaitAll(people []*Person) {
	for _, p := range people {
		r.Await("a row in the table", func() error { return r.table.CheckPerson(p) })
	}
}

func (r *tableRun) removeKey(when string, p *Person) {
	p.RemoveAuthKey()
	acknowledged := time.Now()
	r.awaitAll([]*Person{p})
	r.t.Logf("a key that was removed %s reached the table after %.1f s", when, time.Since(acknowledged).Seconds())
}

// restartCausesNoRecheck removes a key while the resolver is down, and adds enough later entries that the resolver has to read
// back through the log. The recipe must not look up any unchanged row afterwards.
func (r *tableRun) restartCausesNoRecheck(p *Person) {
	const others = "lookups WHERE id != ?"
	before := r.table.Count(others, p.ID)

	r.resolver.Shutdown()
	p.RemoveAuthKey()
	p.home.CreatePassports(300, 0)
	r.resolver.Start()
	r.resolver.awaitReady()
	r.awaitAll(r.people)

	if after := r.table.Count(others, p.ID); after != before {
		r.Must(fmt.Errorf("after the resolver's restart, the recipe has looked up %d unchanged rows: expected none", after-before))
	}
}

func absentID(country registry.Country, name string) registry.ID {
	return registry.NewID(country, registry.OpIDOf(sha256.Sum256([]byte(name))))
}

// lookUpLive sends five uncached lookups a second from the recipe's IP address, and fails if one is rate limited.
func (r *tableRun) lookUpLive() (stop func()) {
	var stopped atomic.Bool
	r.Work.Go(func() {
		for i := 0; !stopped.Load(); i++ {
			path := wire.RecordPath(absentID("xb", fmt.Sprint("live ", i)))
			response, err := r.resolver.Site.Client.Get(r.resolver.URL + path)
			r.Must(err)
			response.Body.Close()
			if response.StatusCode == http.StatusTooManyRequests {
				r.Must(errors.New("a live lookup got 429"))
			}
			r.Sleep(200 * time.Millisecond)
		}
	})
	return func() { stopped.Store(true) }
}

// addUnusableRows adds 5,000 rows that never become usable, because their lookups return no change tokens. It waits until the
// recipe has looked up each row. These lookups exhaust the burst of the recipe's rate limiter.
func (r *tableRun) addUnusableRows() {
	ids := r.Countries[2].CreatePassports(500, 0) // the resolver does not follow this country
	for i := range 4500 {
		ids = append(ids, absentID("xa", fmt.Sprint("row ", i)))
	}
	r.table.Add(ids...)

	r.Await("a lookup of each row", func() error {
		if left := r.table.Count("customers WHERE due = 0"); left > 0 {
			return fmt.Errorf("%d are left", left)
		}
		return nil
	})
	if unexplained := r.table.Count("customers WHERE NOT clean AND problem IS NULL"); unexplained > 0 {
		r.Must(fmt.Errorf("%d unusable rows do not say why", unexplained))
	}
}

// addLastCustomer adds one more customer, whose row is the last that the recipe reaches when it rechecks the whole table.
func (r *tableRun) addLastCustomer() *Person {
	xa := r.Countries[0]
	last := xa.NewPeople(1, xa.Vault)
	r.table.Add(last[0].ID)
	r.awaitAll(last)
	return last[0]
}

// The method overtake removes a key, and checks that the removal reaches the table before the recipe has finished its backlog.
// The last argument is an SQL FROM clause that selects the backlog.
func (r *tableRun) overtake(when string, p *Person, backlog string) {
	r.removeKey(when, p)
	if r.table.Count(backlog) == 0 {
		r.Must(fmt.Errorf("a key that was removed %s has waited for all %s", when, backlog))
	}
}

// restoreCausesRecheck restores xa from a backup, and so loses a passport change that is already in the table. The new log never
// mentions that passport, so the recipe can notice the loss only by rechecking all rows.
func (r *tableRun) restoreCausesRecheck(loser *Person) {
	xa := r.Countries[0]
	unchanged := r.people[2]
	xa.Site.Run("backup --config xa/n0/node.yaml --to xa.backup")
	r.removeKey("after the backup", loser)
	before := r.table.Count("lookups WHERE id = ?", unchanged.ID)

	r.restore(xa, "xa.backup")
	r.Await("the recheck", func() error {
		if r.table.Count("lookups WHERE id = ?", unchanged.ID) == before {
			return errors.New("an unchanged row was not looked up again")
		}
		if r.table.Count("customers WHERE id = ? AND problem LIKE '%lost it in a restore%'", loser.ID) == 0 {
			return fmt.Errorf("the row whose change was lost does not say so: %v", r.table.CheckPerson(loser))
		}
		return r.table.CheckPerson(unchanged)
	})
	if r.table.Count("usable WHERE id = ?", loser.ID) > 0 {
		r.Must(errors.New("the row whose change was lost is usable"))
	}
}

// The method restore replaces the data of a country's only node, and makes the board list the new log.
func (r *tableRun) restore(c *Country, backup string) {
	node := c.Nodes[0]
	node.Shutdown()
	c.Site.Run("cluster reset --config %s/n0/node.yaml", c.Code)
	c.Site.Run("restore --config %s/n0/node.yaml %s", c.Code, backup)
	node.Start()
	node.awaitReady()

	r.WriteFile("restored.json", c.Site.Run("zone entry --retry 3m --cluster %s --endpoint %s", c.Code, c.URL()))
	board := r.Site("board")
	board.Run("zone propose --dir zone --country restored.json --reason restored --decision 2 --out 2.json")
	board.Run("zone sign --dir zone --zone-root zone/1.root.json --key member.pem 2.json")
	board.Run("zone publish --dir zone --key online.pem 2.json")
}

// checkPace checks that the resolver never rate-limited the recipe, and that the recipe stayed within its own rate limit. The
// second check reveals a missing throttle even on a machine that is too slow to reach the resolver's limit.
func (r *tableRun) checkPace() {
	lookups := r.table.Count("lookups")
	allowed := recipeBurst + int(recipeRate*time.Since(r.began).Seconds())
	refused, _ := r.resolver.metric("dcann_http_limited_total")
	if lookups > allowed || refused > 0 {
		r.Must(fmt.Errorf("the recipe has made %d lookups, and the resolver has refused %.0f: expected at most %d, and none",
			lookups, refused, allowed))
	}
}
