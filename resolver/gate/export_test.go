package gate

import (
	"context"
	"crypto/sha256"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
)

// bearer opens the token of a request. It needs only the gate's secret and clock.
func (g *Gate) bearer(c *call) (bearer, error) {
	return (&tokens{secret: g.secret, now: g.now}).open(c.caller().authorization)
}

// ResumeScrub does what the scrub in the background does each minute.
func (g *Gate) ResumeScrub(ctx context.Context) error { return newScrub(g.damages, true).resume(ctx) }

// StopBackground ends the gate's background work, and forgets how far its scrub has come. The gate goes on serving.
func (g *Gate) StopBackground(ctx context.Context) error {
	g.stop()
	g.stopped.Wait()
	return g.store.update(ctx, keyScrub, func(t *txn) error { t.delete(keyScrub); return nil })
}

// NoteFolder puts back the row that an earlier release leaves when it deletes a place.
func (g *Gate) NoteFolder(ctx context.Context, path string) error {
	return g.store.update(ctx, "", func(t *txn) error { t.put(prefixFolderSeen+path, g.now().Unix()); return nil })
}

// ReadsAsLive reports whether the gate would take these bytes for the row of a grant that is live or can be confirmed.
func ReadsAsLive(key string, value []byte) bool {
	var row grantRow
	return new(txn).decode(key, value, &row) && row.isLive()
}

// AddFiles gives a place n more files, with the content of its a.txt. They count for no quota.
func (g *Gate) AddFiles(ctx context.Context, path string, n int, nameOf func(i int) string) error {
	return g.store.update(ctx, "", func(t *txn) error {
		f := t.file(target{path: path, name: "a.txt"})
		for i := range n {
			t.put(prefixFile+path+"/"+nameOf(i), f)
		}
		return nil
	})
}

// CopyGrants fills the store for a benchmark. Copy i has all rows of the grant that tokenOf(i) is for, under
// another name. It returns tokens for the first copies.
func (g *Gate) CopyGrants(ctx context.Context, n, sample int, tokenOf func(i int) string) (tokens []string, _ error) {
	names, order := make([]string, n), make([]int, n)
	for i := range n {
		names[i], order[i] = jws.FormatName(sha256.Sum256(fmt.Append(nil, i))), i
	}
	slices.SortFunc(order, func(a, b int) int { return slices.Compare([]byte(names[a]), []byte(names[b])) })
	tokens = make([]string, sample)
	for some := range slices.Chunk(order, 5000) {
		err := g.store.update(ctx, "", func(t *txn) error {
			for _, i := range some {
				b, err := g.bearer(&call{r: &http.Request{Header: http.Header{"Authorization": {"Bearer " + tokenOf(i)}}}})
				if err != nil {
					return err
				}
				var row grantRow
				var signed, accesses rawValue
				old, _ := b.grant()
				t.get(prefixGrant+string(old), &row)
				t.get(prefixGrantTexts+string(old), &signed)
				t.get(prefixGrant+string(old)+"/"+row.Content.Paths[0], &accesses)
				t.put(prefixGrant+names[i], row)
				t.put(prefixGrantTexts+names[i], signed)
				t.put(prefixGrant+names[i]+"/"+row.Content.Paths[0], accesses)
				t.put(prefixHolderGrant+string(row.Content.Iss)+"/"+names[i], true)
				t.schedule(time.Unix(row.Content.Exp, 0), jobExpire, names[i])
				b.scope, b.expires = vault.ScopeOf(grant.Name(names[i])), b.expires+3600
				if i < sample {
					tokens[i] = b.seal(g.secret)
				}
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return tokens, nil
}

// CountChanges returns when the marked changes are counted, as far as their checks can be decided.
func (g *Gate) CountChanges(ctx context.Context) error { return g.news.countAll(ctx) }
