package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/internal/stall"
	"github.com/dcann/dcann/registry"
)

// baseURLs are the URLs of one registry's nodes. good is the number of the node that the next call asks first.
type baseURLs struct {
	urls []string // without trailing slash
	good atomic.Uint32
}

// parseBases reads one URL, or several separated by commas. The error's kind is Invalid.
func parseBases(list string) ([]string, error) {
	var urls []string
	for base := range strings.SplitSeq(list, ",") {
		base = strings.TrimSpace(base)
		u, err := url.Parse(base)
		if err != nil || !isBaseURL(u) {
			return nil, registry.Errorf(registry.Invalid, "registry %q: expected http://host or https://host, without query; "+
				"or several separated by commas",
				outbound.Shown(base))
		}
		urls = append(urls, strings.TrimSuffix(base, "/"))
	}
	return urls, nil
}

func isBaseURL(u *url.URL) bool {
	isHTTP := u.Scheme == "http" || u.Scheme == "https"
	hasSuffix := u.RawQuery != "" || u.Fragment != ""
	return isHTTP && u.Host != "" && !hasSuffix
}

func (b *baseURLs) current() string { return b.urls[b.good.Load()] }

// turns records which nodes one call has tried.
type turns struct {
	*baseURLs
	last   int  // the node whose answer was taken last
	served bool // the last ask has ended without an error
	broken int  // answers in a row that have failed after that
}

// ask makes a request at one node after the other, as stall.Hedge does, until one gives the registry's answer.
// That may be a refusal.
func (t *turns) ask(ctx context.Context, r call, try func(context.Context, call) (answer, error)) (answer, error) {
	first := int(t.good.Load())
	answers := make([]answer, len(t.urls))
	errs := make([]error, len(t.urls))
	winner := stall.Hedge(ctx, len(t.urls), first, func(ctx context.Context, i int, alive func()) bool {
		r := r
		r.base = t.urls[i]
		r.alive = alive
		answers[i], errs[i] = try(ctx, r)
		return errs[i] == nil || ctx.Err() == nil && !ofOneNode(errs[i])
	})

	for i, a := range answers {
		if i != winner && a.Response != nil {
			a.Body.Close()
		}
	}

	t.served = winner >= 0 && errs[winner] == nil
	if winner < 0 {
		return answer{}, reason(slices.Concat(errs[first:], errs[:first]))
	}
	t.last = winner
	t.good.CompareAndSwap(uint32(first), uint32(winner))
	return answers[winner], errs[winner]
}

// ofOneNode reports whether another node may do better.
func ofOneNode(err error) bool {
	return errors.Is(err, registry.Unavailable) || errors.Is(err, ErrNoRegistry)
}

// next moves on if the answer that ask has taken has failed later, as a stream can. It returns true unless that has
// happened once for each node. If several calls leave a node at the same time, they all go to the next one.
func (t *turns) next(err error) (again bool) {
	if !t.served || !ofOneNode(err) {
		return false
	}
	t.good.CompareAndSwap(uint32(t.last), uint32((t.last+1)%len(t.urls)))
	t.broken++
	return t.broken%len(t.urls) != 0
}

// reason makes one error of those of all nodes, which are nil for a node that was not asked. A node's own word comes
// first: that there is no leader matters more than that another node is down. A failure that may pass comes next,
// so that the call is repeated.
func reason(errs []error) error {
	var told, unheard, foreign, last error
	for _, err := range errs {
		_, silent := errors.AsType[noAnswer](err)
		switch {
		case err == nil:
			continue
		case errors.Is(err, context.Canceled):
			return err
		case silent:
			unheard = err
		case errors.Is(err, ErrNoRegistry):
			foreign = err
		default:
			told = err
		}
		last = err
	}

	chief := cmp.Or(told, unheard, foreign)
	other := cmp.Or(foreign, last)
	if chief == other {
		return chief
	}
	return fmt.Errorf("%w (and %v)", chief, other)
}
