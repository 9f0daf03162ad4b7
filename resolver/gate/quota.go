package gate

import (
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// admit checks that an account has quota for growth. live is the growth of its current data. held is the growth
// of all that it stores, including deleted data.
func (l Limits) admit(a account, live, held usage) error {
	for _, q := range []struct {
		what                               string
		most, live, held, addLive, addHeld int64
	}{
		{"places", l.Places, a.Live.Places, a.Held.Places, live.Places, held.Places},
		{"files", l.Files, a.Live.Files, a.Held.Files, live.Files, held.Files},
		{"bytes", l.Bytes, a.Live.Bytes, a.Held.Bytes, live.Bytes, held.Bytes},
	} {
		if q.addLive > 0 && q.live+q.addLive > q.most {
			return grant.Errorf(vault.Quota, "a passport may have %d %s here, and this one has %d: delete some", q.most, q.what, q.live)
		}
		if q.addHeld > 0 && q.held+q.addHeld > 2*q.most {
			return grant.Errorf(vault.Quota, "a passport may have %d %s here, including deleted and overwritten ones: "+
				"each of those counts for four days", 2*q.most, q.what)
		}
	}
	return nil
}

// count adds change to the usage of a place and to its holder's live usage. It adds held to her total usage.
func (t *rows) count(p place, change, held usage) {
	a := t.account(p.Holder)
	p.Usage.add(1, change)
	if a.Held.add(1, held); p.Deleted == "" {
		a.Live.add(1, change)
	}
	t.put(places+p.Path, p)
	t.putAccount(p.Holder, a)
}
