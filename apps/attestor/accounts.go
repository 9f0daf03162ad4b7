package attestor

import (
	"crypto/sha256"
	"encoding/json/v2"
	"fmt"
	"slices"
	"strconv"
	"time"

	bolt "go.etcd.io/bbolt"

	"github.com/dcann/dcann/internal/formatversion"
	"github.com/dcann/dcann/registry"
)

// format is the version of the file format. It is stored in metaBucket. In linksBucket, a key is the SHA-256 of an account's
// OpenID Connect "sub" claim, and the value is an AccountLink in JSON.
const format = 1

var metaBucket, linksBucket, formatKey = []byte("meta"), []byte("links"), []byte("format")

// AccountLink records which passport an account is linked to.
type AccountLink struct {
	Passport registry.ID `json:"passport"`
	Until    int64       `json:"until"` // Unix time at which the account's last attestation expires
}

// AccountLinkStore stores the one passport that each account is currently linked to. It is safe for concurrent use.
type AccountLinkStore struct{ db *bolt.DB }

// OpenAccountLinkStore opens the account database at path, and creates it if it does not exist.
func OpenAccountLinkStore(path string) (*AccountLinkStore, error) {
	db, err := bolt.Open(path, 0o600, &bolt.Options{Timeout: time.Second})
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", path, err)
	}

	err = db.Update(func(tx *bolt.Tx) error {
		meta, err := tx.CreateBucketIfNotExists(metaBucket)
		if err != nil {
			return err
		}
		version, _ := strconv.Atoi(string(meta.Get(formatKey))) // the version is 0 in a new file
		if err := formatversion.Check(path, version, format); err != nil {
			return err
		}
		if _, err := tx.CreateBucketIfNotExists(linksBucket); err != nil {
			return err
		}
		return meta.Put(formatKey, []byte(strconv.Itoa(format)))
	})
	if err != nil {
		_ = db.Close() // err is more useful than an error from Close
		return nil, err
	}
	return &AccountLinkStore{db}, nil
}

func (a *AccountLinkStore) Close() error { return a.db.Close() }

func keyOf(account string) []byte {
	sum := sha256.Sum256([]byte(account))
	return sum[:]
}

// The method link durably stores the link "want" for an account. If the account already has an unexpired link to another
// passport, the method stores nothing and returns the existing link. The parameter "gone" may name a deactivated passport, whose
// link is replaced even if it has not expired.
func (a *AccountLinkStore) link(account string, want AccountLink, gone registry.ID, now time.Time) (other AccountLink, err error) {
	err = a.db.Update(func(tx *bolt.Tx) error {
		links := tx.Bucket(linksBucket)
		old := AccountLink{}
		if text := links.Get(keyOf(account)); text != nil {
			if err := json.Unmarshal(text, &old); err != nil {
				return err
			}
		}

		switch {
		case old.Passport == want.Passport:
			want.Until = max(want.Until, old.Until)
		case old.Until > now.Unix() && old.Passport != gone:
			other = old
			return nil
		}

		text, err := json.Marshal(want)
		if err != nil {
			return err
		}
		return links.Put(keyOf(account), text)
	})
	return other, err
}

// Unlink takes an account's sub claim or a passport ID. It unlinks that account, or all accounts of that passport, and returns
// the removed links.
func (a *AccountLinkStore) Unlink(accountOrPassport string) ([]AccountLink, error) {
	key := keyOf(accountOrPassport)
	return a.remove(func(k []byte, l AccountLink) bool {
		return slices.Equal(k, key) || string(l.Passport) == accountOrPassport
	})
}

func (a *AccountLinkStore) sweep(now time.Time) error {
	_, err := a.remove(func(_ []byte, l AccountLink) bool { return l.Until <= now.Unix() })
	return err
}

// remove deletes the matching links. It searches in a read-only transaction, so that the search does not block logins.
func (a *AccountLinkStore) remove(match func(key []byte, l AccountLink) bool) (removed []AccountLink, err error) {
	var keys [][]byte
	matches := func(key, text []byte) (l AccountLink, ok bool) {
		ok = json.Unmarshal(text, &l) == nil && match(key, l)
		return l, ok
	}

	err = a.db.View(func(tx *bolt.Tx) error {
		return tx.Bucket(linksBucket).ForEach(func(key, text []byte) error {
			if _, ok := matches(key, text); ok {
				keys = append(keys, slices.Clone(key))
			}
			return nil
		})
	})
	if err != nil || keys == nil {
		return nil, err
	}

	err = a.db.Update(func(tx *bolt.Tx) error {
		links := tx.Bucket(linksBucket)
		for _, key := range keys {
			if l, ok := matches(key, links.Get(key)); ok { // check again, because a login may have renewed the link since the search
				if err := links.Delete(key); err != nil {
					return err
				}
				removed = append(removed, l)
			}
		}
		return nil
	})
	return removed, err
}
