package recorddiff

import (
	"errors"
	"slices"
	"time"

	bolt "go.etcd.io/bbolt"

	"github.com/dcann/dcann/registry"
)

// Shared is the path of a file that carries the last answers from one version of a list to the next. It is for a list without
// a name, such as a pipe, whose Store is named after its identifiers and so is new whenever they change.
//
// It cannot replace those stores: two jobs with different lists must both hear of a change to a customer whom they share.
// Such jobs may run at once, so the file is open only during a call. The empty path keeps nothing.
type Shared string

func (path Shared) use(do func(*Store) error) error {
	if path == "" {
		return nil
	}
	s, err := open(string(path), time.Minute)
	if err != nil {
		return err
	}
	err = do(s)
	return errors.Join(err, s.Close())
}

// Last returns the values for Seen.Shared. Call it before the lookups, or another job may have stored a newer answer.
func (path Shared) Last(ids []registry.ID) (map[registry.ID]Facts, error) {
	last := map[registry.ID]Facts{}
	readAll := func(tx *bolt.Tx) error {
		for _, id := range ids {
			facts, err := read(tx, id)
			if err != nil {
				return err
			}
			last[id] = facts
		}
		return nil
	}

	err := path.use(func(s *Store) error { return s.db.View(readAll) })
	return last, err
}

// Keep stores answers. Call it after their changes were reported.
func (path Shared) Keep(answers []Seen) error {
	return path.use(func(s *Store) error {
		return s.Update(answers, func(int, bool, []Change) error { return nil })
	})
}

// since is Compare for two earlier answers: own, and s.Shared. Either may be the one that the user has seen last, so a
// difference from either is a change.
func (s Seen) since(own Facts) (changes []Change, keep Facts) {
	changes, keep = Compare(s.Shared, s.Facts)
	if own == nil {
		return changes, keep
	}

	sinceOwn, keep := Compare(own, s.Facts)
	for _, c := range changes {
		sameFact := func(other Change) bool { return other.What == c.What && other.Name == c.Name }
		if !slices.ContainsFunc(sinceOwn, sameFact) {
			sinceOwn = append(sinceOwn, c)
		}
	}
	return sinceOwn, keep
}
