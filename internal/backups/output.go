package backups

import (
	"context"
	"io"

	"filippo.io/age"

	"github.com/dcann/dcann/internal/plumbing/lastbackup"
)

// Source is a running server.
type Source struct {
	// Open asks for a backup, and returns once the server has begun to send it.
	Open func() (Stream, error)

	// Report tells the server that a good backup is stored.
	Report func() error

	// Only a gate has this. It stores the journal beside a dated backup, before anything expires.
	SaveJournal func() error

	// Only a registry's node has these. Record adds a file to its lastbackup.Manifest, and is safe for concurrent use. Members
	// returns the series of all nodes of its cluster.
	Record  func(name string, size int64) error
	Members func() ([]string, error)
}

// Stream is a backup that a server is sending. Its receiver calls Close.
type Stream struct {
	io.Closer

	// Expected is what the server has announced. The result may have another summary and condition. An older server may
	// announce no series.
	Expected Result

	// Copy writes the backup to w, and verifies it on the way. It returns no error only if the backup is whole.
	Copy func(w io.Writer) (Result, error)
}

// Result describes a whole backup.
type Result struct {
	Summary   string              // one line for the operator
	Series    string              // begins the dated name, and says whose backup this is; retention stays within one series
	Timeline  lastbackup.Timeline // of the store; retention stays within one timeline too
	Index     uint64              // optional: a registry's last Raft entry; it is part of the name
	Condition Condition
}

// Output says where backups go, and how often.
type Output struct {
	Env
	Schedule
	Dir     string // a directory or a bucket, in which each backup gets a dated name
	To      string // in place of Dir: a new file, or "-" for Stdout
	Stdout  io.Writer
	Keep    int    // how many good backups stay in Dir; 0 keeps all
	MinFree uint64 // bytes that must stay free in Dir

	// Recipients, unless nil, returns the keys to encrypt to. Each job calls it, so a key can change while a schedule runs.
	Recipients func() ([]age.Recipient, error)
}

// Saved names the files that Save has written and removed in Output.Dir.
type Saved struct {
	File    string   `json:"file"`
	Removed []string `json:"removed"`
}

// DefaultMinFree is twice the space below which a server on the same disk refuses writes.
const DefaultMinFree = 512 << 20

// Save makes one backup. If that fails, it leaves no new file, and the last --keep good backups stay.
func (o *Output) Save(ctx context.Context, from Source) (Saved, error) {
	j, err := o.newJob(from, LongRetry)
	if err != nil {
		return Saved{}, err
	}
	defer j.store.close()

	switch o.To {
	case "":
		return j.saveInDir(ctx)
	case "-":
		return Saved{}, j.saveToStdout(ctx)
	default:
		return Saved{}, j.saveToFile(ctx)
	}
}
