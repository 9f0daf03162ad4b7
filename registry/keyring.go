package registry

import (
	"slices"
	"time"

	"github.com/dcann/dcann/registry/jws"
)

const (
	// retirementLag is how long news of a retirement may take to reach another country or a gate. A proof is good
	// for 5 minutes; the rest is for their clocks.
	retirementLag = 10 * time.Minute

	// widestSkew is the most that any policy lets iat differ from the registry's clock.
	widestSkew = time.Hour
)

// Keyring has all keys that the operations of an organisation have listed, without the operations that were
// undone. It says which signatures count. The oldest key comes first. An id can occur more than once.
type Keyring []KeySpan

// KeySpan is a key under one id, with the time in which it signs.
type KeySpan struct {
	ID   string       `json:"id"`
	Key  jws.Multikey `json:"key"`
	From Millis       `json:"from"` // registry time at which it was first listed

	// Until is the registry time at which the key was retired, or 0 while it is in use. Of a stolen key it is
	// the declared time of the theft, or 0 if nothing that it signed counts.
	Until  Millis `json:"until,omitzero"`
	Stolen bool   `json:"stolen,omitzero"`
}

// InUse reports whether the key is listed and not retired.
func (s KeySpan) InUse() bool { return s.Until == 0 && !s.Stolen }

// keyEnd is the last word of a history on one key, under whatever id.
type keyEnd struct {
	retired *int64
	until   Millis
	stolen  bool
}

// KeyringOf returns the keyring after these operations, which are all of one organisation, in order.
func KeyringOf(operations []Accepted) (ring Keyring) {
	type name struct {
		id  string
		key jws.Multikey
	}

	ends := map[jws.Multikey]keyEnd{}
	removed := map[name]bool{}
	var listed []Key
	for _, o := range operations {
		if o.Undone {
			continue
		}

		keys := listed
		deactivated := o.Operation.Record == nil
		if !deactivated {
			keys = o.Operation.Record.Keys
		}

		for _, k := range listed {
			if k.Retired == nil { // unless it is listed again below
				ends[k.Key] = keyEnd{stolen: true}
				removed[name{k.ID, k.Key}] = true
			}
		}
		for _, k := range keys {
			if _, known := removed[name{k.ID, k.Key}]; !known {
				ring = append(ring, KeySpan{ID: k.ID, Key: k.Key, From: o.Time})
			}
			ends[k.Key] = ends[k.Key].after(k, o)
			removed[name{k.ID, k.Key}] = false
		}
		listed = keys
	}

	for i := range ring {
		if s := &ring[i]; removed[name{s.ID, s.Key}] {
			s.Stolen = true
		} else {
			s.Until = ends[s.Key].until
			s.Stolen = ends[s.Key].stolen
		}
	}
	return ring
}

// after returns the end of a key that o lists as k. A deactivation retires the keys in use.
func (e keyEnd) after(k Key, o Accepted) keyEnd {
	switch {
	case k.Retired == nil && o.Operation.Record == nil:
		return keyEnd{until: o.Time}
	case k.Retired == nil:
		return keyEnd{}
	case e.retired != nil && *e.retired == *k.Retired:
		return e
	case *k.Retired < o.Operation.Iat:
		return keyEnd{retired: k.Retired, until: Millis(*k.Retired * 1000), stolen: true}
	}
	return keyEnd{retired: k.Retired, until: o.Time}
}

// Keyring returns the keys that an organisation has and had. It is nil for a passport. It must not be modified.
// Like InForce, it may be called concurrently while nothing is applied.
func (r *Replay) Keyring() Keyring {
	if r.keyring == nil {
		return nil
	}
	if ring := r.keyring.Load(); ring != nil {
		return *ring
	}
	ring := KeyringOf(r.operations)
	r.keyring.Store(&ring)
	return ring
}

// At returns the keys that count for a text that its signer has dated t, such as a receipt.
func (ring Keyring) At(t time.Time) Keyring {
	at := MillisOf(t)
	return slices.DeleteFunc(slices.Clone(ring), func(s KeySpan) bool {
		return at.Add(retirementLag) < s.From || !s.counts(at, at.Add(-retirementLag))
	})
}

// counts reports whether a signature that was made between earliest and latest counts. Doubt speaks for a retired
// key, and against a stolen one.
func (s KeySpan) counts(latest, earliest Millis) bool {
	if s.Stolen {
		return latest < s.Until
	}
	return s.Until == 0 || earliest <= s.Until
}

// Logged says when and how a provider's statement has entered the log of the passport's country.
type Logged struct {
	Time    Millis
	Abroad  bool // the provider lives in another country, whose proof may have been some minutes old
	Carried bool // it came with the passport: Time is that of the arrival, and only iat tells its age
}

// Logged describes a statement about a strand of this passport that has entered the log of country here at t.
func (l *Lineage) Logged(a *Acceptance, here Country, t Millis) Logged {
	return Logged{Time: t, Abroad: a.Iss.Country() != here,
		Carried: slices.ContainsFunc(l.Moves, func(m Move) bool { return m.Arrived == t })}
}

// Counts reports whether a key of the ring has signed a, and was entitled to when a was logged.
func (ring Keyring) Counts(a *Acceptance, logged Logged) bool {
	latest := logged.Time
	earliest := logged.Time
	if logged.Carried {
		signed := Millis(min(a.Iat, logged.Time.Unix()) * 1000)
		latest = min(latest, signed.Add(widestSkew+time.Second))
		earliest = signed.Add(-widestSkew)
	}
	if logged.Abroad || logged.Carried {
		earliest = earliest.Add(-retirementLag)
	}
	return slices.ContainsFunc(ring, func(s KeySpan) bool {
		return s.ID == a.KeyID && s.counts(latest, earliest) && a.Verify(&Record{Keys: []Key{{ID: s.ID, Key: s.Key}}}) == nil
	})
}
