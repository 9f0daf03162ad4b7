package recorddiff

import (
	"errors"
	"slices"
	"time"

	bolt "go.etcd.io/bbolt"

	"github.com/dcann/dcann/registry"
)

// SharedResultsFile is the path of a file that carries the last results over from one version of an unnamed list, such as a pipe,
// to the next. The Store of such a list is named after the list's identifiers, and so starts empty whenever they change.
//
// Each list still needs its own Store: two jobs with different lists must both report a change to a customer who is on both
// lists. Such jobs may run concurrently, so the shared file is open only during a call. If the path is empty, nothing is stored.
type SharedResultsFile string

func (path SharedResultsFile) use(do func(*Store) error) error {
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

// LoadLastFacts returns the stored facts of each identifier, for Observation.Shared. Call it before the lookups. If called later,
// it could return a result from another job that is newer than those lookups.
func (path SharedResultsFile) LoadLastFacts(ids []registry.ID) (map[registry.ID]Facts, error) {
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

// Save stores lookup results in the shared file. Call it after their changes were reported.
func (path SharedResultsFile) Save(observations []Observation) error {
	return path.use(func(s *Store) error {
		return s.Update(observations, func(int, bool, []Change) error { return nil })
	})
}

// since is like Compare, but compares with two earlier results: the list's own, and s.Shared. The user may have seen either one
// last, so a difference from either is a change.
func (s Observation) since(own Facts) (changes []Change, keep Facts) {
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
