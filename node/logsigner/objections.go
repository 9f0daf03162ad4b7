package logsigner

import (
	"encoding/json/v2"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"sync"

	"github.com/dcann/dcann/internal/formatversion"
	"github.com/dcann/dcann/internal/vfsutil"
	"github.com/dcann/dcann/registry"
)

// This file stores the witnesses' objections: their reports that they have cosigned a checkpoint which the log lacks. An
// objection goes through these stages:
//
//   1. It is active, and the leader signs no checkpoint, because that might fork the log.
//   2. The operator overrules it, and the leader signs again. Repetitions of the objection are ignored.
//   3. The witness cosigns the log again, which ends the objection.
//
// If the same witness objects after that, the new objection is of the next generation, and starts at stage 1.

// Objection is a witness's report that it has cosigned a checkpoint which this registry's log does not contain.
// As an error, it tells the operator what to do.
type Objection struct {
	Origin  string `json:"origin"`  // the log's name
	Witness string `json:"witness"` // the witness's name in the trust file
	Key     string `json:"key"`     // the witness's key
	Size    int64  `json:"size"`    // the size that the witness has cosigned

	// Proved is true if the witness has presented the checkpoint, with the log's own signature.
	Proved bool `json:"proved,omitzero"`
	// Overruled is true if the operator has declared the witness wrong. It is never set together with Proved.
	Overruled bool `json:"overruled,omitzero"`
	// Ended is true if the witness has cosigned the log since the objection was overruled. The witness's next objection blocks
	// signing again.
	Ended bool `json:"ended,omitzero"`
	// Generation is the number of this witness's earlier objections that were overruled and have ended.
	Generation uint64 `json:"earlier,omitzero"`
}

func (o Objection) Error() string {
	const newLog = "go on with dcann backup and dcann restore, which begin a new log"
	if o.Proved {
		return fmt.Sprintf("%v: %s shows it, at size %d; were the nodes' files put back from a copy? Then %s",
			ErrWitnessAhead, o.Witness, o.Size, newLog)
	}
	return fmt.Sprintf("witness %s objects: it says that it has cosigned size %d of a history that this log lacks; "+
		"if the nodes' files were put back from a copy, %s; if you are sure that they were not, run dcann cluster overrule %[1]s",
		o.Witness, o.Size, newLog)
}

// The method same reports whether both objections have the same log, witness and value of Proved.
func (o Objection) same(other Objection) bool {
	return o.Origin == other.Origin && o.Key == other.Key && o.Proved == other.Proved
}

// The function merge returns the union of two lists of objections, and modifies neither. If several objections have the same log,
// witness and value of Proved, the result has only the one with the latest generation and stage. As a result, nodes converge on
// the same objections, in whatever order they exchange their lists.
func merge(known []Objection, more ...Objection) []Objection {
	known = slices.Clone(known)
	for _, o := range more {
		i := slices.IndexFunc(known, o.same)
		switch {
		case i < 0:
			known = append(known, o)
		case o.Generation > known[i].Generation:
			known[i] = o
		case o.Generation == known[i].Generation:
			known[i].Overruled = known[i].Overruled || o.Overruled
			known[i].Ended = known[i].Ended || o.Ended
		}
	}
	return known
}

// ObjectionStore stores a node's witness objections in a file. The objections must survive a restart: once the log has grown past
// the size that a witness reported, querying that witness again might not reveal the conflict. Safe for concurrent use.
type ObjectionStore struct {
	path string

	mu  sync.Mutex // mu is also held while the file is written, but writes are rare
	all []Objection
	// readErr says why the file could not be read. An unreadable file is never overwritten.
	readErr error
	dirty   bool // the field "all" has changes that are not on disk yet
}

const objectionsVersion = 1 // file format version

type objectionsFile struct {
	V          int         `json:"v"` // objectionsVersion
	Objections []Objection `json:"objections"`
}

// OpenObjectionStore loads the objections from their file beside s.GuardPath. A read error is returned later, by Add.
func (s *Signer) OpenObjectionStore() *ObjectionStore {
	o := &ObjectionStore{path: s.GuardPath + ".objections"}
	text, err := os.ReadFile(o.path)
	if errors.Is(err, fs.ErrNotExist) {
		return o
	}
	if err != nil {
		o.readErr = fmt.Errorf("the objections of witnesses (their reports of a conflicting log) cannot be read: %w. "+
			"Keep the file, correct the cause, and restart this node", err)
		return o
	}

	o.readErr = formatversion.CheckJSON(o.path, text, objectionsVersion)
	if o.readErr != nil {
		return o
	}

	var f objectionsFile
	err = json.Unmarshal(text, &f)
	o.all = f.Objections
	if err != nil {
		o.readErr = fmt.Errorf("the objections of witnesses (their reports of a conflicting log) in %s cannot be read: %w. "+
			"If no node's files were restored from a copy, remove that file and restart this node; otherwise keep the file",
			o.path, err)
	}
	return o
}

// ForOrigin returns the objections to the log with this origin, including overruled ones.
func (s *ObjectionStore) ForOrigin(origin string) []Objection {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(s.all), func(o Objection) bool { return o.Origin != origin })
}

// BlockingObjections returns the objections that forbid signing a log. It considers the stored objections and the ones just
// received from witnesses. It does not store the received ones.
func (s *ObjectionStore) BlockingObjections(origin string, justReceived ...Objection) []Objection {
	all := s.ForOrigin(origin)
	for _, o := range justReceived {
		if i := slices.IndexFunc(all, o.same); i >= 0 && all[i].Ended {
			o.Generation = all[i].Generation + 1 // the stored objection has ended, so this is a new one
		}
		all = merge(all, o)
	}
	return slices.DeleteFunc(all, func(o Objection) bool { return o.Overruled || o.Origin != origin })
}

// Add stores objections, which come from BlockingObjections or from another node. If it returns nil, all objections added so far
// are on disk.
func (s *ObjectionStore) Add(newObjections ...Objection) error {
	s.mu.Lock()
	defer s.mu.Unlock()

	if all := merge(s.all, newObjections...); !slices.Equal(all, s.all) {
		s.all = all
		s.dirty = true
	}
	if s.readErr != nil || !s.dirty {
		return s.readErr
	}

	text, err := json.Marshal(objectionsFile{objectionsVersion, s.all})
	if err == nil {
		err = vfsutil.ReplaceFile(s.path, append(text, '\n'), 0o600)
	}
	if err != nil {
		return fmt.Errorf("cannot save the objections of witnesses (their reports of a conflicting log): %w", err)
	}
	s.dirty = false
	return nil
}

// Overrule dismisses a witness's unproved objection to a log, until that witness cosigns the log again. The error's kind is
// NotFound if the witness has no objection, and Conflict if the witness's objection is proved.
func (s *ObjectionStore) Overrule(logOrigin, witnessName string) error {
	all := slices.DeleteFunc(s.ForOrigin(logOrigin), func(o Objection) bool { return o.Witness != witnessName || o.Ended })
	if len(all) == 0 {
		return registry.Errorf(registry.NotFound, "this node has no objection from the witness %.80q: "+
			"run the command on a voter, with a name that dcann cluster status shows", witnessName)
	}

	for i, o := range all {
		if o.Proved {
			return registry.Errorf(registry.Conflict, "the witness's objection is backed by a proof, so it cannot be overruled: %v", o)
		}
		all[i].Overruled = true
	}
	return s.Add(all...)
}
