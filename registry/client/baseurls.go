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

// baseURLs holds the URLs of one registry's nodes. The "preferred" field is the index of the node that the next call tries first.
type baseURLs struct {
	urls      []string // without trailing slash
	preferred atomic.Uint32
}

// parseBases parses one URL, or several separated by commas. The error's kind is Invalid.
func parseBases(list string) ([]string, error) {
	var urls []string
	for base := range strings.SplitSeq(list, ",") {
		base = strings.TrimSpace(base)
		u, err := url.Parse(base)
		if err != nil || !isBaseURL(u) {
			return nil, registry.Errorf(registry.Invalid, "registry %q: expected http://host or https://host, without query; "+
				"or several separated by commas",
				outbound.RedactURL(base))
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

func (b *baseURLs) current() string { return b.urls[b.preferred.Load()] }

// failover tracks one call's attempts across the registry's nodes.
type failover struct {
	*baseURLs
	last   int  // index of the node whose response was used last
	served bool // a node began a successful response to the last request; its body may still have failed
	broken int  // consecutive responses that failed midway, such as broken streams
}

// The method request sends r to the nodes in turn, using stall.TryNodesWithHedging. It stops when a node returns a definitive
// response from the registry. That response may be an error.
func (t *failover) request(ctx context.Context, r call, try func(context.Context, call) (answer, error)) (answer, error) {
	first := int(t.preferred.Load())
	answers := make([]answer, len(t.urls))
	errs := make([]error, len(t.urls))
	winner := stall.TryNodesWithHedging(ctx, len(t.urls), first, func(ctx context.Context, i int, alive func()) bool {
		r := r
		r.base = t.urls[i]
		r.alive = alive
		answers[i], errs[i] = try(ctx, r)
		return errs[i] == nil || ctx.Err() == nil && !isNodeFailure(errs[i])
	})

	for i, a := range answers {
		if i != winner && a.Response != nil {
			a.Body.Close()
		}
	}

	t.served = winner >= 0 && errs[winner] == nil
	if winner < 0 {
		return answer{}, combineErrors(slices.Concat(errs[first:], errs[:first]))
	}
	t.last = winner
	t.preferred.CompareAndSwap(uint32(first), uint32(winner))
	return answers[winner], errs[winner]
}

// isNodeFailure reports whether err may be specific to one node, so that another node may succeed.
func isNodeFailure(err error) bool {
	return errors.Is(err, registry.Unavailable) || errors.Is(err, ErrNoRegistry)
}

// The method next switches to the next node after a response has failed midway, for example when a stream breaks. It reports
// whether the caller should retry at once. It returns false after each full round of such failures, so that the caller backs off.
// If concurrent calls fail on the same node, they all switch to the same next node.
func (t *failover) next(err error) (again bool) {
	if !t.served || !isNodeFailure(err) {
		return false
	}
	t.preferred.CompareAndSwap(uint32(t.last), uint32((t.last+1)%len(t.urls)))
	t.broken++
	return t.broken%len(t.urls) != 0
}

// combineErrors merges the errors of all nodes into one. errs has a nil entry for each node that was not tried. combineErrors
// prefers an error response from a node, because "no leader" is more informative than "another node is down". If no node sent an
// error response, it prefers a noAnswer error to ErrNoRegistry, because noAnswer is retryable.
func combineErrors(errs []error) error {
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
