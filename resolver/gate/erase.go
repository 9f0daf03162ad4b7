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

// keepEndings is how long a company can still list its receipts after their holder was erased. The receipts contain no
// passport, and the last one tells the company that the grant has ended.
const keepEndings = 30 * day

// alias returns the hash that stands in the journal for one period as a customer. A customer who joins again gets a new
// alias, so a replay of the old erase does not affect them.
func (c customerRow) alias(passport registry.ID) string {
	return alias(string(passport), "since", strconv.FormatInt(c.Since, 10))
}

// erasure removes all rows of one customer. It never contacts an upstream, and can be repeated after a failure.
type erasure struct {
	store  store
	trash  *trash
	now    func() time.Time
	holder registry.ID

	replayed bool // the customer may have joined again since, and orphans of that later period must stay
}

func (e erasure) run(ctx context.Context) error {
	if err := e.dropInvitations(ctx); err != nil {
		return err
	}

	var paths []string
	for {
		var found bool
		if err := e.update(ctx, func(t *rows) { found = e.dropSome(t, &paths) }); err != nil {
			return err
		}
		if !found {
			break
		}
	}

	// The jobs include the one that resumes this erase after a failure, so they are deleted last, with the account.
	jobs, err := e.findJobs(ctx, paths)
	if err != nil {
		return err
	}
	return e.update(ctx, func(t *rows) { e.dropAccount(t, jobs) })
}

// dropInvitations removes the invitations that the customer has redeemed.
func (e erasure) dropInvitations(ctx context.Context) error {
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
	return nil
}

// findJobs returns the keys of the scheduled jobs whose subject is the customer, or one of paths.
func (e erasure) findJobs(ctx context.Context, paths []string) (keys []string, _ error) {
	err := each(ctx, e.store, due, func(key string, _ anyValue) error {
		parts := strings.SplitN(key, "/", 3) // time, kind, subject
		if len(parts) != 3 {
			return nil
		}
		if subject := parts[2]; strings.HasPrefix(subject, string(e.holder)) || slices.Contains(paths, subject) {
			keys = append(keys, due+key)
		}
		return nil
	})
	return keys, err
}

func (e erasure) update(ctx context.Context, fn func(*rows)) error {
	return e.store.update(ctx, e.holder, func(t *rows) error { fn(t); return nil })
}

// dropBatch removes one batch of the customer's rows: first grants, then places, then the trash and the lists. It reports
// whether it found any. It appends the paths of the places to paths.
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
	for _, prefix := range []string{deletedOf, marks + deletedOf, placesOf} {
		if t.deleteSome(prefix + her) {
			return true
		}
	}
	if t.isGrantee(e.holder) {
		return false
	}
	return t.deleteSome(receiptsOf + her)
}

// isGrantee reports whether an identifier's receipts belong to grants that others gave to it. An erase must keep such
// receipts: a provider can give a company a place by mistake, and then erase it.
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

// stripGrant ends a grant, and keeps only the fields that identify no passport: the grantee, the expiry and the ending. They
// tell the grantee that the grant has ended, and prevent a second deposit. retention removes the row later.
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

// dropAccount deletes the account, its usage and the jobs with these keys. It schedules the removal of orphans, and the
// wiping of the store's free pages.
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

// rewindScrub resets the scrub's saved position if it has this prefix, because that key identifies the erased customer. The
// scrub restarts at the first row of the same type.
func (t *rows) rewindScrub(prefix string) {
	if at := (scrubRow{}); t.get(keyScrub, &at) && strings.HasPrefix(at.After, prefix) {
		at.After = prefix[:2]
		t.put(keyScrub, at)
	}
}
