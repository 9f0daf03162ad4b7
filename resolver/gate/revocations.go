package gate

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/durable"
	"github.com/dcann/dcann/registry/grant"
)

// revocations is the append-only file of ended grants. A restore replays it, so that a grant which was revoked
// after the backup stays revoked. Its lines are:
//
//	dcann-revocations <format> <random id>
//	<grant> [<provider> <successor>] <CRC-32 of that> ;
//
// A line without its semicolon was torn by a crash or a full disk, and its revocation was written again or
// never answered. Each write begins with a newline, so that a torn line cannot damage the next one.
type revocations struct {
	store store
	now   func() time.Time

	file    *os.File // nil if the gate has none
	id      string
	writing chan struct{} // bounds the writes that can hang
	failing atomic.Bool
}

// ending is a revocation, or a replacement if it has a successor.
type ending struct {
	Grant     grant.Name
	Provider  registry.ID
	Successor grant.Name
}

const revocationsHeader = "dcann-revocations %d %s\n"

func openRevocations(path string, s store, now func() time.Time) (*revocations, error) {
	if path == "" {
		return &revocations{store: s, now: now, id: "none"}, nil
	}
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		if err := durable.Create(path, fmt.Appendf(nil, revocationsHeader, format, randomName()), 0o600); err != nil {
			return nil, fmt.Errorf("begin the file of revocations: %w", err)
		}
	}
	f, err := os.OpenFile(path, os.O_RDWR|os.O_APPEND, 0)
	if err != nil {
		return nil, fmt.Errorf("open the file of revocations: %w", err)
	}
	id, err := readRevocationsHeader(bufio.NewReader(f))
	if err != nil {
		return nil, errors.Join(fmt.Errorf("%s: %w", path, err), f.Close())
	}
	return &revocations{store: s, now: now, file: f, id: id, writing: make(chan struct{}, 64)}, nil
}

func readRevocationsHeader(r *bufio.Reader) (id string, _ error) {
	var version int
	line, _ := r.ReadSlice('\n')
	if _, err := fmt.Sscanf(string(line), revocationsHeader, &version, &id); err != nil {
		return "", errors.New("this is not a gate's file of revocations")
	}
	return id, gateRow{Format: version}.check("the file of revocations", "")
}

func (r *revocations) append(how ending) (err error) {
	if r.file == nil {
		return nil
	}
	text := strings.TrimSpace(fmt.Sprintf("%s %s %s", how.Grant, how.Provider, how.Successor))
	defer func() { r.failing.Store(err != nil) }()
	done, late := make(chan error, 1), time.After(copyTime)
	select {
	case r.writing <- struct{}{}:
		go func() { // the caller waits at most copyTime: on a hung disk this write may never return
			defer func() { <-r.writing }()
			_, err := fmt.Fprintf(r.file, "\n%s %s ;\n", text, checksum(text))
			done <- errors.Join(err, r.file.Sync())
		}()
	case <-late:
		return errSlowCopy
	}
	select {
	case err := <-done:
		return err
	case <-late:
		return errSlowCopy
	}
}

// copyTime is how long the file of revocations can hold up a revocation.
const copyTime = 5 * time.Second

var errSlowCopy = errors.New("the disk of the file of revocations does not answer")

func checksum(text string) string { return fmt.Sprintf("%08x", crc32.ChecksumIEEE([]byte(text))) }

func (r *revocations) close() error {
	if r.file == nil {
		return nil
	}
	return r.file.Close()
}

// readRevocations calls fn for each line after the header.
func readRevocations(r io.Reader, fn func(ending) error) error {
	lines := bufio.NewScanner(r)
	for n := 2; lines.Scan(); n++ {
		line, whole := strings.CutSuffix(strings.TrimSpace(lines.Text()), ";")
		fields := strings.Fields(line)
		if last := len(fields) - 1; (last == 1 || last == 3) && fields[last] == checksum(strings.Join(fields[:last], " ")) {
			fields = append(fields[:last], "", "")
			if err := fn(ending{grant.Name(fields[0]), registry.ID(fields[1]), grant.Name(fields[2])}); err != nil {
				return err
			}
		} else if whole {
			return fmt.Errorf("line %d of the file of revocations is damaged: use another copy, or restore without it", n)
		}
	}
	return lines.Err()
}

// noteInUse records in the store that this file is in use. A backup then tells Restore which files it needs.
func (r *revocations) noteInUse(ctx context.Context) error {
	var last int64
	key, now := revokedIn+r.id, r.now()
	if _, err := r.store.read(ctx, key, &last); err != nil || now.Sub(time.Unix(last, 0)) < fileInUse/4 {
		return err
	}
	return r.store.update(ctx, revokedIn, func(t *rows) error { t.put(key, now.Unix()); return nil })
}

// fileInUse is how long after its last note a file of revocations counts as in use.
const fileInUse = time.Hour
