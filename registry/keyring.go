package registry

import (
	"slices"
	"time"

	"github.com/dcann/dcann/registry/jws"
)

const (
	// retirementLag is how long another country or a gate may take to learn that a key was retired. A proof is valid for 5
	// minutes, and the other 5 minutes allow for clock skew.
	retirementLag = 10 * time.Minute

	// widestSkew is the largest difference between iat and the registry's clock that any policy may allow.
	widestSkew = time.Hour
)

// Keyring holds every key that an organisation has ever listed, oldest first, ignoring undone operations. It determines which of
// the organisation's signatures are valid. A key ID can occur more than once.
type Keyring []KeySpan

// KeySpan is a key, its ID, and the period in which its signatures are valid.
type KeySpan struct {
	ID   string       `json:"id"`
	Key  jws.Multikey `json:"key"`
	From Millis       `json:"from"` // the registry time at which the key was first listed

	// Until is the registry time at which the key was retired, or 0 while the key is in use. For a stolen key, Until is the
	// declared time of the theft, or 0 if all the key's signatures are void.
	Until  Millis `json:"until,omitzero"`
	Stolen bool   `json:"stolen,omitzero"`
}

// InUse reports whether the key is listed and not retired.
func (s KeySpan) InUse() bool { return s.Until == 0 && !s.Stolen }

// A keyEnd says whether and when a key was retired or stolen, according to the latest operation. There is one keyEnd per public
// key, even if the key is listed under several IDs.
type keyEnd struct {
	retired *int64
	until   Millis
	stolen  bool
}

// KeyringOf builds an organisation's keyring from its operations, which must be in order.
func KeyringOf(orgHistory []Accepted) (ring Keyring) {
	type name struct {
		id  string
		key jws.Multikey
	}

	ends := map[jws.Multikey]keyEnd{}
	removed := map[name]bool{}
	var listed []Key
	for _, o := range orgHistory {
		if o.Undone {
			continue
		}

		keys := listed
		deactivated := o.Operation.Record == nil
		if !deactivated {
			keys = o.Operation.Record.Keys
		}

		for _, k := range listed {
			if k.Retired == nil { // assume that the key was stolen; the next loop reverses this if o still lists the key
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

// The method after returns a key's state after operation o, given the key's entry k in o's record. A deactivation retires all
// keys that are in use.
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

// Keyring returns an organisation's current and former keys, or nil for a passport. The result must not be modified. Like
// InForce, Keyring is safe for concurrent use as long as r is not being changed.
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

// At returns the keys whose signatures are valid for a message signed at signedAt. That time is the signer's own claim, such as
// the date in a receipt.
func (ring Keyring) At(signedAt time.Time) Keyring {
	at := MillisOf(signedAt)
	return slices.DeleteFunc(slices.Clone(ring), func(s KeySpan) bool {
		return at.Add(retirementLag) < s.From || !s.validBetween(at, at.Add(-retirementLag))
	})
}

// validBetween reports whether a signature made at some unknown time between earliest and latest is valid. If s.Until falls
// within that range, the signature is valid for a retired key, and invalid for a stolen key.
func (s KeySpan) validBetween(latest, earliest Millis) bool {
	if s.Stolen {
		return latest < s.Until
	}
	return s.Until == 0 || earliest <= s.Until
}

// Logged says when and how a provider's acceptance or withdrawal entered the log of the passport's country.
type Logged struct {
	Time   Millis
	Abroad bool // the provider is foreign, so the proof of its keys may have been minutes old
	// Carried is true if the statement was imported when the passport moved. The Time field then holds the time of the arrival,
	// so only the statement's iat says when the statement was signed.
	Carried bool
}

// Logged describes how an acceptance of one of this passport's strands entered the log. logCountry is the country that
// logged the acceptance, and loggedAt is the time of the log entry.
func (l *Lineage) Logged(acceptance *Acceptance, logCountry Country, loggedAt Millis) Logged {
	return Logged{Time: loggedAt, Abroad: acceptance.Iss.Country() != logCountry,
		Carried: slices.ContainsFunc(l.Moves, func(m Move) bool { return m.Arrived == loggedAt })}
}

// Counts reports whether the acceptance is signed by a key in the ring that was valid when the acceptance was logged.
func (ring Keyring) Counts(acceptance *Acceptance, whenLogged Logged) bool {
	latest := whenLogged.Time
	earliest := whenLogged.Time
	if whenLogged.Carried {
		signed := Millis(min(acceptance.Iat, whenLogged.Time.Unix()) * 1000)
		latest = min(latest, signed.Add(widestSkew+time.Second))
		earliest = signed.Add(-widestSkew)
	}
	if whenLogged.Abroad || whenLogged.Carried {
		earliest = earliest.Add(-retirementLag)
	}
	return slices.ContainsFunc(ring, func(s KeySpan) bool {
		return s.ID == acceptance.KeyID && s.validBetween(latest, earliest) && acceptance.Verify(&Record{Keys: []Key{{ID: s.ID, Key: s.Key}}}) == nil
	})
}
