package gate

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// keepEndings is how long a company still finds its receipts after their holder was erased. They name no passport, and
// the last one tells the company that the grant has ended.
const keepEndings = 30 * day

// alias stands in the journal for one time as a customer. So a replay never erases a customer who has joined again.
func (c customerRow) alias(passport registry.ID) string {
	return alias(string(passport), "since", strconv.FormatInt(c.Since, 10))
}

// erasure removes all rows of one customer. It never touches an upstream, and can be repeated after a failure.
type erasure struct {
	store  store
	trash  *trash
	now    func() time.Time
	holder registry.ID

	replayed bool // she may have joined again since, and her orphans of that time must stay
}

func (e erasure) run(ctx context.Context) error {
	all, err := allInvitations(ctx, e.store)
	if err != nil {
		return err
	}
	for hash, row := range all {
		if row.By != e.holder {
			continue
		}
		if err := e.update(ctx, func(t *rows) { t.dropInvitation(hash, e.now()) }); err != nil {
			return err
		}
	}
	var paths []string
	for more := true; more; {
		if err := e.update(ctx, func(t *rows) { more = e.dropSome(t, &paths) }); err != nil {
			return err
		}
	}
	// The work of the erase itself goes last, with the account.
	var work []string
	err = each(ctx, e.store, due, func(key string, _ anyValue) error {
		if parts := strings.SplitN(key, "/", 3); len(parts) == 3 &&
			(strings.HasPrefix(parts[2], string(e.holder)) || slices.Contains(paths, parts[2])) {
			work = append(work, due+key)
		}
		return nil
	})
	if err != nil {
		return err
	}
	return e.update(ctx, func(t *rows) { e.dropAccount(t, work) })
}

func (e erasure) update(ctx context.Context, fn func(*rows)) error {
	return e.store.update(ctx, e.holder, func(t *rows) error { fn(t); return nil })
}

// dropSome removes a page of her rows, and reports whether it has found any. It adds the paths of her places to paths.
func (e erasure) dropSome(t *rows, paths *[]string) bool {
	her := string(e.holder) + "/"
	if some := scan[anyValue](t, grantsOf+her, "", page); len(some) > 0 {
		for _, g := range some {
			e.stripGrant(t, grant.Name(g.key))
		}
		return true
	}
	if hers := t.placesOf(e.holder); len(hers) > 0 {
		p := hers[0]
		if !slices.Contains(*paths, p.Path) {
			*paths = append(*paths, p.Path)
		}
		if !t.deleteSome(marks + files + p.Path + "/") {
			e.trash.dropPlace(t, p)
		}
		t.rewindScrub(files + p.Path + "/")
		return true
	}
	for _, d := range scan[deleted](t, deletedOf+her, "", page) {
		t.schedule(e.now(), workBlob, d.value.File.Blob)
	}
	return t.deleteSome(deletedOf+her) || t.deleteSome(marks+deletedOf+her) || t.deleteSome(placesOf+her) ||
		!t.isGrantee(e.holder) && t.deleteSome(receiptsOf+her)
}

// isGrantee reports whether the receipts of an identifier are those of others' grants. A provider can give a company a place
// by mistake, and then erase it.
func (t *rows) isGrantee(id registry.ID) bool {
	var text string
	var row grantRow
	first := scan[anyValue](t, receiptsOf+string(id)+"/", "", 1)
	if len(first) == 0 || decodeRow("", first[0].value, &text) != nil {
		return false
	}
	r, err := grant.ParseReceipt(text)
	return err == nil && t.get(grants+string(r.Grant), &row) && row.Content.Grantee.ID == id
}

// stripGrant ends a grant, and leaves only what names no passport: the grantee, the expiry, and how the grant has ended.
// That tells the grantee of the ending, and refuses a second deposit. retention removes it later.
func (e erasure) stripGrant(t *rows, name grant.Name) {
	var row grantRow
	var signed grantTexts
	key := string(name)
	t.get(grants+key, &row)
	t.get(texts+key, &signed)
	if row.counts() {
		t.applyEnding(ending{Grant: name}, &row)
		t.schedule(e.now(), workReceipt, key)
	}
	t.deleteSome(grants + key + "/")
	row.Content = grant.Content{Grantee: row.Content.Grantee, Exp: row.Content.Exp}
	row.Appended = usage{}
	row.Deposit.Key = ""
	row.Deposit.Time = 0
	t.put(grants+key, row)
	t.put(texts+key, grantTexts{Ended: signed.Ended})
	t.put(stripped+key, e.now().Add(keepEndings).Unix())
	t.delete(grantsOf + string(e.holder) + "/" + key)
}

func (e erasure) dropAccount(t *rows, work []string) {
	her := string(e.holder)
	orphans := Alias(e.holder)
	if e.replayed {
		orphans += " " + t.customer(e.holder).alias(e.holder)
	}
	t.schedule(e.now(), workOrphans, orphans)
	t.lock(usageOf)
	t.deleteSome(usageOf + her + "/")
	if !t.isGrantee(e.holder) {
		t.delete(receiptsOf + her + "~")
	}
	for _, key := range append(work, accounts+her, customerOf+her) {
		t.delete(key)
	}
	t.rewindScrub(accounts + her)
	t.rewindScrub(deletedOf + her)
	t.schedule(e.now(), workWipe, "")
}

// rewindScrub takes the scrub back to the start of its kind of rows, if its position has this prefix.
func (t *rows) rewindScrub(prefix string) {
	if at := (scrubRow{}); t.get(keyScrub, &at) && strings.HasPrefix(at.After, prefix) {
		at.After = prefix[:2]
		t.put(keyScrub, at)
	}
}
