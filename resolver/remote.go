package resolver

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/klauspost/compress/gzhttp"

	"github.com/dcann/dcann/internal/plumbing/silence"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// remote is one node of a country, with the keys that are trusted for it. It does not change once it is in use, so the work that
// lookups share can use it after they have ended.
type remote struct {
	*fetcher
	country    registry.Country
	url        string
	transport  http.RoundTripper
	signers    *proof.Trust
	zone       *Zone // the root zone, which lists each country's keys; may be nil
	trustsFile bool  // the signers are those of a trust file
	compress   bool  // the line is so slow that even bundles are worth compressing
}

func (f *fetcher) remote(country registry.Country, home Registry, url string) *remote {
	return &remote{fetcher: f, country: country, url: url, transport: cmp.Or(home.Transport, f.options.Transport),
		signers: home.Signers, zone: home.Zone, trustsFile: home.Zone == nil || home.demanded}
}

// client returns a client of the node. It opens no connection.
func (r *remote) client(how wire.Consistency) (*client.Client, error) {
	node, err := client.New(r.url, client.Options{Transport: r, Timeout: r.options.Timeout, Consistency: how,
		Long: r.guardOf(r.country).takeLong})
	if err != nil {
		return nil, errorf(Invalid, "%v", err)
	}
	return node, nil
}

// RoundTrip sends a request to the node, within Options.Silence. With a bundle, it asks for the consistency proof from the stored
// checkpoint, and keeps that for checkConsistency.
func (r *remote) RoundTrip(request *http.Request) (*http.Response, error) {
	limit := r.options.Silence
	if limit > 0 && asksToWait(request) {
		limit += wire.MaxWait
	}

	if path := request.URL.Path; strings.HasSuffix(path, wire.SuffixBundle) || strings.HasSuffix(path, wire.PathBundles) {
		request = request.Clone(request.Context())
		request.Header.Set(wire.HeaderKnownSize, strconv.FormatInt(r.store.forCountry(r.country, nil).knownSize(), 10))
	}

	var transport http.RoundTripper = silence.Timeout{Next: r.transport, Limit: limit, Server: r.activityOf(r.url)}
	if r.compress {
		// A decoder returns whole blocks. Below the timeout, as in net/http, it would make a slow answer look like silence.
		transport = gzhttp.Transport(transport, gzhttp.TransportEnableZstd(false))
		request = request.Clone(request.Context())
		request.Header.Del("Accept-Encoding")
	}

	response, err := transport.RoundTrip(request)
	if err != nil {
		return nil, err
	}
	if growth, err := wire.ParseGrowth(response.Header.Get(wire.HeaderGrowth)); err == nil {
		r.checkedOf(r.country).add(growth)
	}
	return response, nil
}

// activityOf returns the record of when a node last sent a part of any answer.
func (f *fetcher) activityOf(node string) *silence.Activity {
	known, ok := f.activity.Load(node)
	if !ok {
		known, _ = f.activity.LoadOrStore(node, new(silence.Activity))
	}
	return known.(*silence.Activity)
}

// untilSilence returns a context that ends when none of the nodes has sent anything for limit.
func (f *fetcher) untilSilence(ctx context.Context, limit time.Duration, nodes ...string) (_ context.Context, stop func()) {
	all := make([]*silence.Activity, len(nodes))
	for i, node := range nodes {
		all[i] = f.activityOf(node)
	}
	return silence.WithTimeout(ctx, limit, all...)
}

// asksToWait reports whether the node must wait for its leader or for a checkpoint before it answers.
func asksToWait(request *http.Request) bool {
	query := request.URL.Query()
	return query.Get(wire.ParamConsistency) == string(wire.Linearizable) || query.Get(wire.ParamSealed) == "true"
}

// newLookup returns a lookup at the node. Call its method reset before any request.
func (r *remote) newLookup() *lookup {
	return &lookup{remote: r, cache: r.store.forCountry(r.country, nil),
		due: map[merkle.Key]count{}, counts: map[merkle.Key]readCount{}}
}

// share runs a step that concurrent lookups have in common, or joins it if it is running. The step gets a lookup of its own, which is
// the flight's value. Only lookups at the same node share a step, so that one node's failure fails no lookup at another.
func (l *lookup) share(step string, work nodeRequest) *flight[*lookup] {
	how := l.consistency
	own := l.newLookup()
	own.keep = l.keep

	f := newFlight(l.country, func(ctx context.Context) (*lookup, error) {
		ctx, cancel := context.WithTimeout(ctx, own.options.Timeout)
		defer cancel()

		if err := own.reset(how); err != nil {
			return nil, err
		}
		err := work(ctx, own)
		err = own.cache.saveEvidence(err, own.signers) // nobody may be waiting any more
		return own, own.flushCounts(err)
	})
	f.starter = l

	name := fmt.Sprintf("%s %s %p %s %s", l.country, l.url, l.signers, how, step)
	return l.steps.join(l.background, name, f)
}

// await waits for a shared step, and returns its lookup. That may be nil if there is an error.
func (l *lookup) await(ctx context.Context, step *flight[*lookup]) (*lookup, error) {
	done, err := step.wait(ctx)
	if err != nil && done != nil && done.refused != nil {
		l.refused = done.refused
	}
	return done, err
}
