package vault

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"strings"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// PathNotices is where gates post a Notice, on a company's accredited domain. The company answers with 2xx. After 404 a
// gate sends none for a day. After any other answer it tries again, and honours Retry-After.
const PathNotices = "/.well-known/dcann-notices"

// Notice says that a provider has News for a company. Anybody can send one, so it proves nothing.
type Notice struct {
	Provider registry.ID `json:"provider"`
}

// News is a page of what has happened to a company's grants at one gate.
type News struct {
	Receipts []ReceiptLine `json:"receipts"` // oldest first
	Changed  []Change      `json:"changed"`
	Origins  []Origin      `json:"origins,omitempty"` // gates of earlier releases list none

	// Next is the value of after= for what follows. Up to its first ".", it is a cursor of the list of receipts.
	Next string `json:"next"`
	More bool   `json:"more,omitzero"` // fetch the next page at once

	// Reset says that the gate has lost part of what came before the cursor, as in a restore. The page then starts from
	// the beginning, except with Session.NewsWithShortRewind. Any grant may show something else now, without a Change.
	Reset bool `json:"reset,omitzero"`
}

// Change says that a grant with the action subscribe shows something else than before.
type Change struct {
	Grant grant.Name `json:"grant"`
	Count int64      `json:"count"` // of its changes so far; it can fall after a Reset
}

// Origin says which grant at another vault was replaced by one that a receipt of the page revokes. A gate shows no revoked
// grant, so a grantee that has not fetched it could not tell whose it was. This is the gate's word, without her signature.
type Origin struct {
	Grant    grant.Name  `json:"grant"` // the revoked one
	Holder   registry.ID `json:"holder"`
	Replaces grant.Name  `json:"replaces"` // at the other vault
	Iat      int64       `json:"iat"`      // of the grant that names Replaces: Grant, or one that Grant has renewed
}

const maxCursor = 128 // bytes

// News returns a grantee's page after a cursor, which is "" at first. That takes one request, or two for a Reset at a gate of
// 0.16.0. A gate without FeatureNews gives only receipts, and never says Reset. The receipts are not verified.
func (s *Session) News(ctx context.Context, after string) (n News, err error) {
	n, err = s.fetchNews(ctx, after, "")

	// A gate of 0.16.0 makes the short rewind for every client. Its page then has a cursor in the receipts, but no receipt.
	receiptCursor, _, _ := strings.Cut(n.Next, ".")
	if n.Reset && len(n.Receipts) == 0 && receiptCursor != "" {
		n, err = s.fetchNews(ctx, "", "")
		n.Reset = err == nil
	}
	return n, err
}

// NewsWithShortRewind is News for a caller that keeps what it has read. After a Reset, a gate with FeatureRewind goes back only
// to the span that it may have lost, so a new revocation does not wait behind all old receipts. Unless that is the beginning,
// the page with Reset has only Next and More.
func (s *Session) NewsWithShortRewind(ctx context.Context, after string) (News, error) {
	// Older gates ignore the parameter. It is always sent, because the features may be from before the gate's upgrade.
	return s.fetchNews(ctx, after, "&rewind=short")
}

// fetchNews fetches and checks one page. parameters is appended to the query.
func (s *Session) fetchNews(ctx context.Context, after, parameters string) (n News, err error) {
	if s.Gate.Has(FeatureNews) {
		err = s.call(ctx, http.MethodGet, PathNews+"?after="+url.QueryEscape(after)+parameters, "", nil, &n)
	}
	if !s.Gate.Has(FeatureNews) || errors.Is(err, NotFound) { // one of the provider's gates may be older
		n, err = s.receiptsAsNews(ctx, after)
	}
	if err != nil {
		return News{}, err
	}

	hasNews := n.More || len(n.Receipts)+len(n.Changed) > 0
	stuck := n.Next == after && !n.Reset && hasNews
	if len(n.Next) > maxCursor || stuck {
		return News{}, grant.Errorf(WrongGate, "the gate at %s returned an invalid list of changes: the cursor did not advance, "+
			"or is longer than %d bytes",
			s.Gate.Issuer, maxCursor)
	}
	for _, c := range n.Changed {
		if _, err := grant.ParseName(string(c.Grant)); err != nil {
			return News{}, grant.Errorf(WrongGate, "the gate at %s sent an invalid list of changes: %.80q is not a grant ID",
				s.Gate.Issuer, c.Grant)
		}
	}
	return n, nil
}

func (s *Session) receiptsAsNews(ctx context.Context, after string) (News, error) {
	cursor, _, _ := strings.Cut(after, ".")
	lines, err := s.receipts(ctx, cursor)
	if err != nil || len(lines) == 0 {
		return News{Next: after}, err
	}
	return News{Receipts: lines, Next: lines[len(lines)-1].Cursor + after[len(cursor):], More: true}, nil
}
