//go:build e2e && linux

package distance_test

import (
	"fmt"
	"log"
	"slices"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/resolver"
	"github.com/dcann/dcann/scripts/e2e/distance"
)

const (
	customerChanges = 10 // changes per second; the benchmark adds as many unrelated writes
	longestTurn     = 20 * time.Second
)

// A tableKeeper is a company that keeps a customer table up to date through its own resolver. The resolver and the table's worker
// are paused except during the company's turn.
type tableKeeper struct {
	customers []registry.ID
	resolver  *distance.Server
	table     *distance.CustomerTable
	resume    func()

	used turnCost // the total cost of this keeper's turns
}

// turnCost is CPU time in seconds.
type turnCost struct{ resolver, node, recipe float64 }

// freshTables compares the cost of keeping a customer table up to date with the cost of looking up all customers again.
func (b *bench) freshTables() {
	turn := min(b.idle, longestTurn)
	perTurn := customerChanges * int(turn.Seconds())
	changing := b.country.NewPeople(perTurn*b.rounds, b.country.Vault)
	var ids []registry.ID
	for _, p := range changing {
		ids = append(ids, p.ID)
	}
	others := max(b.passports-len(ids), 1)
	ids = append(ids, b.country.CreatePassports(others, others)...)

	small := b.newTableKeeper(ids[:max(len(ids)/10, len(changing))])
	large := b.newTableKeeper(ids)

	log.Println("    taking turns")
	var alone float64 // the node's CPU time without a follower
	for people := range slices.Chunk(changing, perTurn) {
		before := b.cpuSeconds(b.country.Nodes[0])
		b.change(people)
		alone += b.cpuSeconds(b.country.Nodes[0]) - before

		b.takeTurn(small, people)
		b.takeTurn(large, people)
		log.Printf("    so far: the node alone %.2f s; small %.2f; large %.2f", alone, small.used, large.used)
	}

	sweep := b.sweepCost(large)
	minutes := turn.Minutes() * float64(b.rounds)
	perMinute := func(k *tableKeeper) float64 { return (k.used.resolver + k.used.node - alone) / minutes }
	details := func(k *tableKeeper) string {
		return fmt.Sprintf("%.2f s a minute, of which %.2f s at the node; the recipe needs %.2f s more", perMinute(k),
			(k.used.node-alone)/minutes, k.used.recipe/minutes)
	}
	report(fmt.Sprintf("a minute of keeping %d customers fresh, against one sweep: processor time", len(ids)), "≤ 0.05",
		fmt.Sprintf("%.3f", perMinute(large)/sweep), fmt.Sprintf("%s; the sweep %.1f s", details(large), sweep))
	report(fmt.Sprintf("that minute with %d customers, against %d", len(small.customers), len(ids)), "about 1",
		fmt.Sprintf("%.2f", perMinute(small)/perMinute(large)), details(small))
}

func (b *bench) followFlag() string { return "--follow " + string(b.country.Code) }

// newTableKeeper fills a customer table as fast as the machine allows, and then pauses the company's resolver and worker.
func (b *bench) newTableKeeper(customers []registry.ID) *tableKeeper {
	log.Println("    filling a table of", len(customers))
	k := &tableKeeper{customers: customers, resolver: b.country.Site.StartResolver(b.followFlag())}
	k.table = k.resolver.StartCustomerTable("RATE=100000")
	k.table.Add(customers...)

	// Wait in steps, so that the timeout restarts whenever the table grows.
	for left := len(customers); left > 0; {
		b.Await("further customers in the table", func() error {
			b.Sleep(2 * time.Second)
			before := left
			left = k.table.Count("customers WHERE NOT clean")
			if left >= before {
				return fmt.Errorf("%d are missing", left)
			}
			return nil
		})
	}
	k.pause()
	return k
}

func (k *tableKeeper) pause() {
	resumeRecipe := k.table.Worker.Pause()
	resumeResolver := k.resolver.Pause()
	k.resume = func() {
		resumeResolver()
		resumeRecipe()
	}
}

// The method change updates each person's passport once, while creating new passports at the same rate. It then waits until all
// writes are published.
func (b *bench) change(people []*distance.Person) {
	stop := b.country.StartWriteLoad(customerChanges)
	b.AtRate(customerChanges, len(people), func(i int) { people[i].RemoveAuthKey() })
	stop()
	b.country.AwaitPublication()
}

// takeTurn resumes a company's paused processes, and lets them catch up. It then changes each person's passport, and measures the
// CPU time until the table shows the changes.
func (b *bench) takeTurn(k *tableKeeper, people []*distance.Person) {
	awaitTable := func() {
		for _, p := range people {
			b.Await("a change in the table", func() error { return k.table.CheckPerson(p) })
		}
	}
	k.resume()
	defer k.pause()
	awaitTable()

	before := turnCost{b.cpuSeconds(k.resolver), b.cpuSeconds(b.country.Nodes[0]), b.cpuSeconds(k.table.Worker)}
	b.change(people)
	awaitTable()
	k.used.resolver += b.cpuSeconds(k.resolver) - before.resolver
	k.used.node += b.cpuSeconds(b.country.Nodes[0]) - before.node
	k.used.recipe += b.cpuSeconds(k.table.Worker) - before.recipe
}

// sweepCost restarts a company's resolver with log following turned off. It returns the CPU time that the resolver and the node
// need to verify all customers again. The first sweep is a warm-up, because the restart clears the cache of verified signatures.
func (b *bench) sweepCost(k *tableKeeper) (used float64) {
	k.resume()
	k.table.Worker.Pause()
	k.resolver.Shutdown()
	refresh := min(b.idle, resolver.DefaultRefresh)
	k.resolver.StartWith("--refresh "+refresh.String(), b.followFlag())
	k.resolver.Connect(b.country)

	for range 2 {
		log.Println("    sweeping")
		b.Sleep(refresh) // wait for the cached answers to expire
		before := b.cpuSeconds(k.resolver, b.country.Nodes[0])
		b.resolveInBatches(k.resolver, k.customers)
		used = b.cpuSeconds(k.resolver, b.country.Nodes[0]) - before
		log.Printf("    the sweep took %.1f s of processor time", used)
	}
	return used
}
