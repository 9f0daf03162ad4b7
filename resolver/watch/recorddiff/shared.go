package recorddiff

import (
	"errors"
	"slices"
	"time"

	bolt "go.etcd.io/bbolt"

	"github.com/dcann/dcann/registry"
)

// SharedResultsFile is the path of a file that holds the last results for an unnamed list, such as a pipe. The Store of an
// unnamed list is named after the list's identifiers, so any change to the identifiers starts a new, empty Store. The shared file
// keeps the results across such changes.
//
// Each list still needs its own Store: two jobs with different lists must both report a change to a customer who is on both
// lists. Such jobs may run concurrently, so the shared file is open only during a method call. If the path is empty, nothing is
// stored.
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

// LoadLastFacts returns the stored facts of each identifier, for Observation.Shared. Call it before the lookups. Otherwise it
// could return results that another job stored meanwhile, which may be newer than those of the lookups.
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
		return s.ReportAndSave(observations, func(int, bool, []Change) error { return nil })
	})
}

// The method since is like Compare, but compares s.Facts with two earlier results. One comes from the list's own Store, and the
// other is s.Shared. A difference from either result is a change, because we do not know which one the user saw last.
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
