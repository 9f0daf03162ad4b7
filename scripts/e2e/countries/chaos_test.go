//go:build e2e && linux

package countries

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// attack holds the state of one chaos run. In the run, the first country rotates its checkpoint key, the second is restored from
// a backup, the third serves false proofs, and the fourth leaves the root zone.
type attack struct {
	*network
	liar      *liar
	cosigners []*process // the witnesses of the first three countries, and the auditor
	market    *market
	people    []*person // residents of the first three countries
	leavers   []*person // residents of the fourth country
	length    time.Duration
	over      atomic.Bool
	excuses   excuses

	// The "restoring" lock keeps a restore from overlapping with any move, or with updates in the restored country. A restore
	// that lost a move would leave the passport with two home countries.
	restoring sync.RWMutex

	mu        sync.Mutex
	counts    map[string]int
	unexcused int
	cutOff    map[registry.Country]time.Time // when the resolver lost contact with each country
}

const (
	zoneRefresh = 2 * time.Second

	population = 27
	settled    = 6 // people who never move, so that each country keeps two residents
)

func (a *attack) count(what string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.counts[what]++
}

// The method refusal counts a failed request. A failure that no fault excuses makes the test fail. The test still runs to its
// end, so that the report shows the total number of failures.
func (a *attack) refusal(what string, excused bool, asked time.Time, detail any) {
	a.Must(nil) // stop if the run has already failed, because every request would fail too
	if excused {
		a.count("excused: " + what)
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.unexcused++
	a.counts["NOT EXCUSED: "+what]++
	if a.unexcused <= 200 {
		a.T.Logf("%s NOT EXCUSED: %s: %v", asked.Format(time.TimeOnly), what, detail)
	}
}

func chaos(n *network, length time.Duration, seed uint64) {
	a := &attack{network: n, length: length, counts: map[string]int{}, cutOff: map[registry.Country]time.Time{}}
	n.servers.Env = []string{"DCANN_ZONE_REFRESH=" + zoneRefresh.String()}
	n.addCountry(3)
	n.addCountry(3)
	a.liar = n.newLiar(n.addCountry(3))
	defer a.liar.Close()
	n.addCountry(1)
	a.found()
	var traveller *person
	var customers []*customer
	a.all(func() { traveller = a.newTraveller() }, a.settleLeavers, func() {
		a.all(a.settle, a.openMarket)
		customers = a.newCustomers(a.people[settled-3 : settled+3])
	})
	a.compareResolvers()
	a.T.Logf("four countries, %d passports, a gate with %d customers, %s of events, -seed %d",
		population+len(a.leavers)+1, len(customers), length, seed)

	parts := []func(){func() { a.events(rand.New(rand.NewPCG(seed, 0))) }, func() { a.travel(traveller) }}
	for i, p := range a.people {
		parts = append(parts, func() { a.live(p, i >= settled) })
	}
	for _, p := range slices.Concat(a.people, a.leavers) {
		parts = append(parts, func() { a.watch(a.resolver, p) }, func() { a.watch(a.follower, p) })
	}
	a.all(append(parts, func() { a.serve(customers) })...)
	n.RunInParallel(population, func(i int) {
		p := a.people[i]
		n.checkOneHome(p)
		n.shows(p.id, p.endpoint(), string(p.signed[len(p.signed)-1].Name), fmt.Sprintf(`"origin":"%s.example/`, p.home.code))
	})
	a.shows(traveller.id, string(traveller.signed[len(traveller.signed)-1].Name))
	a.compareResolvers() // the resolver that follows the logs must have recovered by now
	a.report()
}

func (n *network) all(parts ...func()) { n.RunInParallel(len(parts), func(i int) { parts[i]() }) }

// The method found starts all registries, their cosigners and the resolvers.
func (a *attack) found() {
	flags := map[*country]string{a.liar.of: a.liar.endpoints()}
	for _, c := range a.countries[:3] {
		flags[c] += " --cosigner " + a.cosigner("witness", string(c.code))
	}
	auditor := a.cosigner("audit", "auditor")
	a.cosigners = slices.Clone(a.processes[len(a.processes)-4:])

	limits := "--node-timeout 3s --deadline 20s --refresh " + refresh.String() // long timeouts: a slow machine is not an outage
	a.follower = a.addResolver("follower", limits+" --follow xa,xb,xc,xd")
	a.begin(func(c *country) string { return flags[c] }, "--need-witnesses 2 --need-auditors 1 --auditor "+auditor, limits)
	a.Must(os.WriteFile(a.Path("liar.txt"), []byte(a.Run("zone trust %s"+follow, a.liar.of.code)), 0o600))
}

// newResident creates a passport, and waits until the resolver returns it with a proof and its endpoint.
func (a *attack) newResident(home, provider *country) *person {
	p := newPerson(home, provider.vault)
	_, err := p.home.client.Submit(a.Ctx, p.signed[0].Bytes())
	a.Must(err)
	a.accept(p, provider)
	a.shows(p.id, p.endpoint())
	return p
}

func (a *attack) settle() {
	a.people = make([]*person, population)
	a.RunInParallel(population, func(i int) { a.people[i] = a.newResident(a.countries[i%3], a.countries[i/3%3]) })
}

func (a *attack) report() {
	for _, what := range slices.Sorted(maps.Keys(a.counts)) {
		a.T.Logf("%8d  %s", a.counts[what], what)
	}
	if a.unexcused > 0 {
		a.Must(fmt.Errorf("%d refusals have no excuse", a.unexcused))
	}
	required := []string{"moves", "resolver: stale answers, all marked", "follower: stale answers, all marked", "reads",
		"reads refused after their revocation"}
	for _, what := range required {
		if a.counts[what] == 0 {
			a.Must(fmt.Errorf("the run has shown too little: no %s", what))
		}
	}
}

// The method live updates a passport every few seconds. If the "moves" argument is true, the passport also moves to another
// country about three times per run.
func (a *attack) live(p *person, moves bool) {
	pause := max(8*time.Second, a.length/400) // stay within the operation quota
	for moved := 0; !a.over.Load(); a.Sleep(rand.N(pause)) {
		if moves && moved < registry.MaxMoves && rand.N(a.length) < 3*pause/2 {
			a.relocate(p, a.countries[(slices.Index(a.countries, p.home)+1+rand.IntN(2))%3])
			moved++
			a.count("moves")
		} else {
			a.change(p)
		}
	}
}

func (a *attack) change(p *person) {
	if p.home == a.countries[1] {
		a.restoring.RLock()
		defer a.restoring.RUnlock()
	}
	if rand.N(4) == 0 {
		a.rotate(p)
		a.count("updates: a new rotation key")
	} else {
		a.operate(p, registry.Update, "")
		a.count("updates")
	}
}

// relocate moves a passport to another country, and marks the failures that the move causes as expected.
func (a *attack) relocate(p *person, to *country) {
	a.restoring.RLock()
	defer a.restoring.RUnlock()
	defer a.excuses.begin(excuse{cause: moving, passport: p.id})()
	a.move(p, to)
}

// newTraveller creates a passport whose history exceeds one MiB, so that fetching the history takes several pages.
func (a *attack) newTraveller() *person {
	p := newPerson(a.countries[0], a.countries[0].vault)
	_, err := p.home.client.Submit(a.Ctx, p.signed[0].Bytes())
	a.Must(err)
	for r := p.signed[0].Record; len(r.Strands) < registry.MaxStrands; {
		r.Strands = append(r.Strands, registry.DigestOf([32]byte{byte(len(r.Strands))}))
	}
	for range 220 {
		a.operate(p, registry.Update, "")
	}
	return p
}

func (a *attack) travel(p *person) {
	for i := range registry.MaxMoves {
		a.Sleep(a.length / (2 * registry.MaxMoves))
		a.relocate(p, a.countries[(i+1)%3])
		a.count("moves of a long history")
	}
}

// watch repeatedly looks up a passport that the resolver has already verified, and checks each response and each error.
func (a *attack) watch(resolver *process, p *person) {
	who := resolver.Name + ": "
	follows := resolver == a.follower

	var last, whole answer // the last response, and the last response that included the strand's endpoint
	for ; !a.over.Load(); a.Sleep(rand.N(400 * time.Millisecond)) {
		got := answer{asked: time.Now()}
		res, body, err := get(resolver.url() + wire.RecordPath(p.id))
		is := situation{a.excuses.all(), p.history(), got.asked}
		if err != nil {
			a.refusal(who+"no answer", is.excusesSilence(), got.asked, err)
			continue
		}
		if res.StatusCode != http.StatusOK {
			e := wire.ReadProblem(res.StatusCode, res.Header, body, got.asked)
			excused := is.excusesRefusal(e, last.asOf()) || follows && is.excusesFollower(e, last)
			a.refusal(who+"a passport is refused as "+string(e.Kind), excused, got.asked,
				fmt.Sprintf("%s, last proved by %s: %s", p.id, last.country(), e.Detail))
			continue
		}

		a.Must(wire.Decode(body, &got.record))
		got.stale = res.Header.Get(wire.HeaderStale) == "true"
		a.mu.Lock()
		cutOff := a.cutOff[got.country()]
		a.mu.Unlock()
		err = errors.Join(got.judge(is.history, p.endpoint(), last.record.Seq, cutOff), is.judgeCountry(got.country()))
		if err != nil {
			a.Must(fmt.Errorf("WRONG ANSWER of the %s at %s: %w: %s", resolver.Name, got.asked.Format(time.TimeOnly), err, body))
		}
		a.count(who + map[bool]string{false: "fresh answers", true: "stale answers, all marked"}[got.stale])

		last = got
		if got.record.Strands[0].Endpoint != nil {
			whole = got
			continue
		}
		s := got.record.Strands[0]
		a.refusal(who+"a strand is withheld as "+string(s.Withheld), is.excusesWithholding(got, whole), got.asked,
			fmt.Sprintf("%s in %s, provider in %s", p.id, got.country(), s.Provider.Country()))
	}
}
