//go:build e2e && linux

package countries

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/dcann/dcann/internal/testkit/probe"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/wire"
)

// bench measures a resolver in front of ten countries.
func bench(n *network, passports int, round time.Duration) {
	ids := n.tenCountries(max(passports, 10) + singles)
	cold := ids[:singles]
	ids = ids[singles:]
	node := n.countries[0].nodes[0]
	batch := ids[:min(len(ids), wire.MaxResolve)]
	row := func(what, format string, args ...any) {
		fmt.Printf("| %s | %s |\n", what, fmt.Sprintf(format, args...))
	}
	row("what", "measured |\n|---|---")

	var atNode, atResolver []float64
	for i, id := range cold {
		atNode = append(atNode, n.timed(n.countries[i%10].nodes[0], id))
		atResolver = append(atResolver, n.timed(n.resolver, id))
	}
	row("cold resolve, median", "%.2f ms; at the node %.2f ms", median(atResolver), median(atNode))
	row(fmt.Sprintf("batch of %d of ten countries", len(batch)), "cold %s; from the disk %s; warm %s", n.batch(n.resolver, batch),
		n.batch(n.resolver, batch), n.batch(n.resolver, batch))

	var hot []registry.ID
	for i := 0; i < len(batch); i += 10 {
		hot = append(hot, batch[i])
	}
	var ours, theirs, ratios []float64
	for range 5 {
		a := n.rate(n.resolver, hot, round)
		b := n.rate(node, hot, round)
		ours = append(ours, a)
		theirs = append(theirs, b)
		ratios = append(ratios, a/b)
	}
	row("warm resolves a second", "%.0f; at the node %.0f; ratio %.2f", median(ours), median(theirs), median(ratios))

	var warm, fetched []float64
	for range 5 {
		upWarm, upFetched := n.besideCountry(syscall.SIGCONT, hot, round)
		downWarm, downFetched := n.besideCountry(syscall.SIGSTOP, hot, round)
		warm = append(warm, upWarm/downWarm)
		fetched = append(fetched, downFetched/upFetched)
	}
	row("one country hangs: time of the others' answers", "warm %.2f ×; past the cache %.2f ×", median(warm), median(fetched))

	for some := range slices.Chunk(ids, wire.MaxResolve) {
		n.batch(n.resolver, some)
		n.batch(n.resolver, some) // the second request also caches the rendered response
	}
	if peak, err := n.resolver.PeakMemoryBytes(); err == nil {
		row(fmt.Sprintf("resolver with %d cached records", len(ids)), "%d MiB at its peak", peak>>20)
	}
}

// tenCountries starts ten single-node countries and a resolver, and creates the given total of passports. The root zone requires
// no witnesses. The timeouts are long, so that a slow disk does not fail the run.
func (n *network) tenCountries(passports int) []registry.ID {
	for range 10 {
		n.addCountry(1)
	}
	n.begin(func(*country) string { return "" }, "", "--refresh 5m --node-timeout 20s --deadline 20s")
	return n.fill(passports)
}

// singles is how many passports the benchmark resolves individually with a cold cache.
const singles = 300

// The method fill creates the given number of passports, and assigns them to the ten countries in turn. Only the first
// singles+wire.MaxResolve passports get a provider's acceptance for their strands.
func (n *network) fill(count int) []registry.ID {
	ids := make([]registry.ID, count)
	n.RunInParallel(10, func(k int) {
		c := n.countries[k]
		var first []*person
		n.Must(c.client.SubmitBatch(n.Ctx, func(yield func([]byte) bool) {
			for i := k; i < count; i += 10 {
				p := newPerson(c, c.vault)
				ids[i] = p.id
				if i < singles+wire.MaxResolve {
					first = append(first, p)
				}
				if !yield(p.signed[0].Bytes()) {
					return
				}
			}
		}, func(wire.BatchLine) error { return nil })) // a rejected create is noticed later, when its lookup fails

		for some := range slices.Chunk(first, 16) {
			n.RunInParallel(len(some), func(i int) { n.accept(some[i], c) })
		}

		_, err := c.client.SubjectBundle(n.Ctx, merkle.Key{}, true)
		n.Must(err)
		n.shows(c.vault.id, c.vault.url)
	})
	return ids
}

// The method timed resolves one DID, which may have a query string, and returns the latency in milliseconds.
func (n *network) timed(at *process, did registry.ID) float64 {
	began := time.Now()
	_, err := probe.ReadOKBody(direct.Get(at.url() + wire.PathIdentifiers + string(did)))
	n.Must(err)
	return time.Since(began).Seconds() * 1000
}

func (n *network) batch(at *process, ids []registry.ID) time.Duration {
	began := time.Now()
	_, body, err := probe.ReadResponse(direct.Post(at.url()+wire.PathResolve, wire.TypeJSON,
		bytes.NewReader(rogue.Must(wire.Encode(ids)))))
	n.Must(err)
	if failed := len(ids) - bytes.Count(body, []byte(`"status":200`)); failed != 0 {
		n.Must(fmt.Errorf("%s has failed on %d of the %d identifiers of a batch; the first: %.400s", n.Program, failed, len(ids),
			body[max(0, bytes.Index(body, []byte(`"problem"`))):]))
	}
	return time.Since(began).Round(time.Millisecond)
}

// The method rate measures lookups per second. It uses the program "wrk", which leaves most of the CPU time to the server.
func (n *network) rate(at *process, ids []registry.ID, d time.Duration) float64 {
	list := rogue.Must(wire.Encode(ids))
	n.Must(os.WriteFile(n.Path("wrk.lua"), fmt.Appendf(nil, `local all, i = {%s}, 0
function init() for k, id in ipairs(all) do all[k] = wrk.format("GET", %q .. id) end end
function request() i = i %% #all + 1; return all[i] end`, list[1:len(list)-1], wire.PathIdentifiers), 0o600))
	out, err := proc.ExecOutput(n.Ctx, exec.Command("wrk", "-t1", "-c32", fmt.Sprintf("-d%d", max(1, d/time.Second)), "-s",
		n.Path("wrk.lua"), at.url()))
	found := regexp.MustCompile(`Requests/sec:\s*([0-9.]+)`).FindStringSubmatch(out)
	n.Must(err)
	if found == nil || strings.Contains(out, "Non-2xx") {
		n.Must(fmt.Errorf("wrk: %s", out))
	}
	return rogue.Must(strconv.ParseFloat(found[1], 64))
}

// besideCountry measures how one faulty country affects lookups in the others. It sends the given signal to the last country's
// node, and looks up 50 unknown passports per second in that country. Meanwhile it measures the passports in "hot": it returns
// their lookup rate with a warm cache, and their median latency without a cache.
func (n *network) besideCountry(signal syscall.Signal, hot []registry.ID, d time.Duration) (rate, ms float64) {
	c := n.countries[9]
	c.nodes[0].Signal(signal)
	ctx, end := context.WithCancel(n.Ctx)
	defer end()
	n.Work.Go(func() {
		for ; ctx.Err() == nil; time.Sleep(20 * time.Millisecond) {
			nobody := registry.NewID(c.code, registry.OpIDOf(sha256.Sum256([]byte(time.Now().String()))))
			n.Work.Go(func() { _, _, _ = get(n.resolver.url() + wire.RecordPath(nobody)) })
		}
	})

	var times []float64
	for i := range singles {
		times = append(times, n.timed(n.resolver, hot[i%len(hot)]+"?noCache=true"))
	}
	rate = n.rate(n.resolver, hot, d)

	c.nodes[0].Signal(syscall.SIGCONT)
	n.shows(c.vault.id, c.vault.url)
	return rate, median(times)
}

func median(all []float64) float64 { return slices.Sorted(slices.Values(all))[len(all)/2] }
