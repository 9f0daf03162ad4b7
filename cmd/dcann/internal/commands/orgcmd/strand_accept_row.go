package orgcmd

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/cli/lists"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/retry"
	"github.com/dcann/dcann/internal/table"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wallet"
)

// This file processes one row of a list: it finds the strand, checks the strand's path, and sends a statement (an acceptance or a
// withdrawal). Nothing is sent if an identical statement is already in force.

var errNoProvider = errtag.Usagef("the strand is given by its digest, which does not say who its provider is: add --provider")

// The method answer sends the statement for one row. If the statement is rejected, the rejection becomes the row's result. If the
// method returns an error, the whole list is aborted.
func (s *accepting) answer(ctx context.Context, it lists.Item) (lists.ItemResult, error) {
	done, err := s.sendWithRetry(ctx, it, true)
	if errors.Is(err, registry.NotFound) || errors.Is(err, registry.Conflict) {
		// The first attempt used the published record, which may be outdated. Or a duplicate row may have been submitted first.
		// Retry with the current record.
		done, err = s.sendWithRetry(ctx, it, false)
	}

	_, unknown := errors.AsType[wallet.Unanswered](err)
	switch {
	case err == nil:
		return done, nil
	case strandLimit(err) != nil:
		err = strandLimit(err)
	case errors.Is(err, registry.Quota):
		return lists.ItemResult{}, registry.Errorf(registry.Unavailable, "%v", err)
	case unknown, ctx.Err() != nil, errors.Is(err, errNoProvider), program.ExitCode(err) == program.ExitUnavailable:
		return lists.ItemResult{}, err
	case program.ExitCode(err) == program.ExitUsage: // the strand's provider does not list the key
		err = registry.Errorf(registry.Forbidden, "%v", err)
	}
	return lists.FailedResult(it.Text, err), nil
}

// strandLimit returns the quota error in err if the limit for a single strand was exceeded, and otherwise nil. The per-address
// rate limit is a quota error too, but has no Head field.
func strandLimit(err error) error {
	if e, ok := errors.AsType[*registry.Error](err); ok && e.Kind == registry.Quota && e.Head != "" {
		return e
	}
	return nil
}

// sendWithRetry calls s.send, and retries while the node rate-limits this client.
func (s *accepting) sendWithRetry(ctx context.Context, it lists.Item, published bool) (lists.ItemResult, error) {
	began := time.Now()
	policy := retry.Policy{For: retry.Forever, First: time.Second, If: func(err error) (bool, time.Duration) {
		limited, ok := errors.AsType[*registry.Error](err)
		if !ok || limited.Kind != registry.Quota || strandLimit(err) != nil {
			return false, 0
		}
		return time.Since(began) <= maxRateLimitWait, min(limited.RetryAfter, maxRateLimitWait) // the last pause may overrun maxRateLimitWait
	}}
	return retry.Do(ctx, policy, func() (lists.ItemResult, error) { return s.send(ctx, it, published) })
}

// The method send signs and sends the statement for one row. If published is true, it may read the strand from the published log,
// which can lag behind the current record.
func (s *accepting) send(ctx context.Context, it lists.Item, published bool) (lists.ItemResult, error) {
	strand, err := s.strandOf(ctx, it, published)
	if err != nil {
		return lists.ItemResult{}, err
	}
	if s.checksPaths() {
		if err := checkPath(strand.Disclosure, cmp.Or(s.opts.path, it.Cell(s.pathColumn))); err != nil {
			return lists.ItemResult{}, err
		}
	}

	content := registry.AcceptanceContent{Iss: cmp.Or(s.provider, strand.Strand.Provider), Sub: it.ID, Strand: strand.Digest,
		Accepted: &s.opts.accepted}
	kid, err := s.keyID(ctx, content.Iss)
	if err != nil {
		return lists.ItemResult{}, err
	}

	done := lists.ItemResult{ID: it.Text, Status: http.StatusOK, Strand: strand.Digest, Path: strand.Strand.Path}
	if s.inForce(ctx, strand.last, content) {
		s.unchanged.Add(1)
		done.Op = strand.last.Name
		done.Unchanged = true
		return done, nil
	}

	sign := func(_ context.Context, iat time.Time) (wallet.Letter, error) {
		content.Iat = iat.Unix()
		return signAcceptance(content, s.key, kid)
	}
	sent, _, err := (&wallet.Wallet{Now: s.session.Now}).Send(ctx, s.client, wallet.Submission{Sign: sign, Submit: s.sender.submit})
	done.Op = sent.Op
	return done, err
}

func (s *accepting) checksPaths() bool { return s.opts.hasPath || s.opts.hasPathColumn }

// inForce reports whether a strand's last statement, which may be nil, makes a new one unnecessary. The last statement must have
// the given content, and be signed with the command's key. The provider must still use that key. If in doubt, inForce returns
// false, so that the new statement is sent and the registry decides.
func (s *accepting) inForce(ctx context.Context, last *registry.Acceptance, content registry.AcceptanceContent) bool {
	if last == nil || last.Accepted != *content.Accepted {
		return false
	}
	if last.Iss != content.Iss || last.Sub != content.Sub || last.Strand != content.Strand {
		return false
	}

	provider, err := s.providerHistory(ctx, content.Iss)
	if err != nil {
		return false
	}
	key := s.key.Public().Multikey()
	inUse := slices.ContainsFunc(provider.Keyring(), func(k registry.KeySpan) bool {
		return k.ID == last.KeyID && k.Key == key && k.InUse()
	})
	return inUse && last.Verify(provider.InForce()) == nil
}

// refOf returns a row's strand reference, from --id or from the strand column.
func (s *accepting) refOf(it lists.Item) (strandRef, error) {
	const longestName = 32
	if s.opts.ID != "" {
		return strandRef{name: s.opts.ID}, nil
	}

	cell := table.UnquoteCell(it.Cell(s.column))
	switch {
	case cell == "":
		return strandRef{}, registry.Errorf(registry.Invalid, "this row names no strand: the cell is empty")
	case len(cell) <= longestName:
		return strandRef{name: cell}, nil
	}

	ref, err := parseStrandRef(cell)
	if err == nil && ref.Text == "" && s.provider == "" {
		return ref, errNoProvider
	}
	return ref, err
}

// strandOf looks up a row's strand. The result may contain only the digest.
func (s *accepting) strandOf(ctx context.Context, it lists.Item, published bool) (publishedStrand, error) {
	ref, err := s.refOf(it)
	if err != nil {
		return publishedStrand{}, err
	}
	if published {
		found, err := s.published.find(ctx, s.client, it.ID, ref)
		if err == nil || errors.Is(err, registry.Quota) {
			return found, err
		}
	}

	lacksPath := ref.Text == "" && s.checksPaths()
	if ref.name == "" && !lacksPath {
		return publishedStrand{Disclosure: ref.Disclosure}, nil
	}

	s.histories <- struct{}{}
	history, err := replayAnywhere(ctx, s.client, it.ID)
	<-s.histories
	if err != nil {
		return publishedStrand{}, err
	}
	if status := history.Lineage().Status; status != registry.Active {
		return publishedStrand{}, registry.Errorf(registry.Gone, "%s is %s", it.ID, status)
	}
	found, err := findStrand(s.session, history, ref)
	return publishedStrand{Disclosure: found}, err
}

// keyID returns the id under which a provider lists the key.
func (s *accepting) keyID(ctx context.Context, provider registry.ID) (string, error) {
	if s.opts.kid != "" {
		return s.opts.kid, nil
	}
	history, err := s.providerHistory(ctx, provider)
	if err != nil {
		return "", err
	}
	return keyIDOf(history, s.key.Public().Multikey())
}

// providerHistory fetches the history of a provider once for all rows.
func (s *accepting) providerHistory(ctx context.Context, provider registry.ID) (*registry.Replay, error) {
	s.loadingProvider <- struct{}{}
	defer func() { <-s.loadingProvider }()
	if known := s.providers[provider]; known != nil {
		return known, nil
	}

	history, err := replayAnywhere(ctx, s.client, provider)
	if err == nil {
		s.providers[provider] = history
	}
	return history, err
}
