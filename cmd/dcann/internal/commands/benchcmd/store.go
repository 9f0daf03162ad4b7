package benchcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/httpservice"
	"github.com/dcann/dcann/node/state"
)

// storeReport describes a stopped node's state on disk. Its sizes do not include the Raft log.
type storeReport struct {
	Entries          uint64  `json:"entries"` // entries in the registry's log
	OpenMillis       float64 `json:"openMillis"`
	SnapshotMillis   float64 `json:"snapshotMillis"` // time until a snapshot is ready to send to a follower
	CompactMillis    float64 `json:"compactMillis"`  // 0 without --compact
	Bytes            int64   `json:"bytes"`
	BytesPerEntry    float64 `json:"bytesPerEntry"`
	BytesUncompacted int64   `json:"bytesUncompacted"`
}

func (r *storeReport) text(w io.Writer) {
	fmt.Fprintf(w, "%d entries in %d bytes, %.0f each\nopened in %.1f ms, snapshot in %.1f ms\n", r.Entries, r.Bytes, r.BytesPerEntry, r.OpenMillis, r.SnapshotMillis)
	if r.CompactMillis > 0 {
		fmt.Fprintf(w, "compacted in %.1f ms, from %d bytes\n", r.CompactMillis, r.BytesUncompacted)
	}
}

func newStoreCommand(a *program.Session) *cobra.Command {
	var data string
	var compact bool
	c := &cobra.Command{
		Use:   "store --data DIR",
		Short: "measure the disk usage of a stopped node",
		Long: `Opens a stopped node's state, and reports its size and how long a snapshot takes. --compact then
rewrites the whole state, as a node eventually does, and reports how long that takes.`,
		Example:     `  dcann bench store --data ./d --compact`,
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Adds},
		RunE: func(c *cobra.Command, _ []string) error {
			log := slog.New(slog.NewTextHandler(a.Stderr, nil))
			r, err := measureData(c.Context(), data, compact, log)
			if err != nil {
				return err
			}
			return a.Show(r, r.text)
		},
	}

	c.Flags().StringVar(&data, "data", "", "the node's data directory")
	c.Flags().BoolVar(&compact, "compact", false, "also rewrite the state; takes minutes for a million passports")
	cli.RequireFlags(c, "data")
	return c
}

// stateUnder returns a node's state directory: the one named in the file state.current, or else "state". It does not use package
// fsm, because that package would delete unused state directories.
func stateUnder(data string) string {
	text, err := os.ReadFile(filepath.Join(data, "state.current"))
	if words := strings.Fields(string(text)); err == nil && len(words) > 0 {
		return filepath.Join(data, filepath.Base(words[0]))
	}
	return filepath.Join(data, "state")
}

// measureData measures the state in a node's data directory. It locks the directory as a node does, because opening the state
// causes writes.
func measureData(ctx context.Context, data string, compact bool, log *slog.Logger) (*storeReport, error) {
	if _, err := os.Stat(stateUnder(data)); err != nil {
		return nil, errtag.Usage(fmt.Errorf("--data: %w", err))
	}

	lock, err := httpservice.LockDir(data, log)
	if err != nil {
		return nil, err
	}
	report, err := measureStore(ctx, stateUnder(data), compact)
	return report, errors.Join(err, lock.Release())
}

func measureStore(ctx context.Context, dir string, compact bool) (r *storeReport, err error) {
	r = new(storeReport)
	if r.BytesUncompacted, err = bytesUnder(dir); err != nil {
		return nil, err
	}

	start := time.Now()
	s, err := state.Open(dir, state.Options{})
	if err != nil {
		return nil, err
	}
	r.OpenMillis = millisSince(start)
	r.Entries = s.NextLogPosition()
	if err := measureOpen(ctx, s, dir, compact, r); err != nil {
		return nil, errors.Join(err, s.Close())
	}

	// Closing the state deletes the files that compaction replaced.
	if err := s.Close(); err != nil {
		return nil, err
	}
	if r.Bytes, err = bytesUnder(dir); err != nil {
		return nil, err
	}
	r.BytesPerEntry = float64(r.Bytes) / float64(max(r.Entries, 1))
	return r, nil
}

func measureOpen(ctx context.Context, s *state.Store, dir string, compact bool, r *storeReport) error {
	// Create the snapshot next to the state, so that it can hard-link the state's files, as a node's snapshots do.
	tmp, err := os.MkdirTemp(filepath.Dir(dir), "bench-snapshot-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(tmp)

	start := time.Now()
	if err := s.SnapshotTo(filepath.Join(tmp, "snapshot")); err != nil {
		return err
	}
	r.SnapshotMillis = millisSince(start)

	if !compact {
		return nil
	}
	start = time.Now()
	if err := s.Compact(ctx); err != nil {
		return err
	}
	r.CompactMillis = millisSince(start)
	return nil
}

func millisSince(start time.Time) float64 { return float64(time.Since(start).Microseconds()) / 1e3 }

func bytesUnder(dir string) (sum int64, err error) {
	err = filepath.WalkDir(dir, func(_ string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		info, err := entry.Info()
		if err == nil {
			sum += info.Size()
		}
		return err
	})
	return sum, err
}
