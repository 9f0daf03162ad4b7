package upstream

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// This file uploads files to the upstream, the storage server behind the gate. Some servers write in place, so an
// interrupted upload would destroy the old version. The gate therefore stages an upload under a temporary scratch name, and
// then commits it with WebDAV's MOVE.

// Upload describes a write: the file's content, and the conditions for storing it.
type Upload struct {
	// Body is read to EOF before the file is changed. If a read fails, the write returns an error that wraps the read error.
	Body io.Reader
	Size int64  // -1 if unknown
	Type string // default application/octet-stream

	// Check is the write's precondition, and may be nil. Its argument is nil if the file does not exist. Check may be called
	// twice. Between the last call and the write, no other Put or Delete on this Client changes the file. If Check fails, Put
	// returns the error unchanged.
	Check func(old *File) error

	// BeforeOverwrite is an optional callback that receives the old file's metadata right before the file is overwritten. It is
	// called only if the server provides the metadata. Unlike Check, it does not make the write conditional.
	BeforeOverwrite func(old File)
}

// Put stores a file under a name in the folder dir, and checks its stored size. dir ends in a slash.
//
// On a WebDAV server, Put uploads the content under a scratch name, and then sends a MOVE. For any other server, it first buffers
// the whole content at the gate. Either way, an interrupted upload leaves the old version intact.
//
// A rejected upload returns a *grant.Error. Its reason is Invalid if the upstream would hide or change the name, and Conflict if
// the upstream would confuse the name with an existing one.
func (v *Client) Put(ctx context.Context, dir, name string, u Upload) (_ File, created bool, _ error) {
	if err := checkFile(dir, name); err != nil {
		return File{}, false, err
	}
	const create = true
	f, err := v.open(ctx, dir, create)
	if err != nil {
		return File{}, false, err
	}

	if u.Size < 0 || u.Size > inMemory { // check early, so that a large upload is not transferred only to be rejected
		if _, _, err := f.checkWrite(ctx, name, u.Check); err != nil {
			return File{}, false, err
		}
	}

	canMove, err := f.canMove(ctx)
	if err != nil {
		return File{}, false, err
	}

	// Buffer the whole upload at the gate if it will be written in place. Also buffer an upload of unknown length, because PHP
	// behind FastCGI discards a body that has no Content-Length.
	if u.Size < 0 || !canMove {
		whole, size, err := spool(v.options.SpoolDir, u.Body)
		if err != nil {
			return File{}, false, err
		}
		defer whole.Close()
		u.Body = whole
		u.Size = size
	}

	if !canMove {
		return f.commit(ctx, name, u, "")
	}

	staged := dir + scratchName()
	if err := f.stage(ctx, staged, u); err != nil {
		v.cleanUp(ctx, staged)
		return File{}, false, err
	}
	file, created, err := f.commit(ctx, name, u, staged)
	if err != nil {
		v.cleanUp(ctx, staged)
	}
	return file, created, err
}

var (
	errFolderName      = fmt.Errorf("%w: a file's name cannot end in a slash", ErrPath)
	errWriteNotFound   = errors.New("the upstream storage server answered a write with 404")
	errConcurrentWrite = grant.Errorf(vault.Precondition, "another upload has written this file meanwhile")
)

func checkFile(dir, name string) error {
	if isFolder(dir + name) {
		return errFolderName
	}
	for part := range strings.SplitSeq(name, "/") {
		if scratchNames.MatchString(part) {
			return fmt.Errorf("%w: the gate reserves names like %q", ErrPath, part)
		}
	}
	return CheckPath(dir + name)
}

// putRequest returns a PUT. It always has a Content-Type, which Solid requires.
func putRequest(path, mediaType string, body io.Reader, size int64) request {
	header := http.Header{"Content-Type": {cmp.Or(mediaType, unknownType)}}
	return request{method: http.MethodPut, path: path, header: header, body: body, length: size}
}

func (v *Client) moveRequest(from, to string, overwrite bool) request {
	header := http.Header{"Destination": {v.urlOf(to).String()}, "Overwrite": {"F"}}
	if overwrite {
		header.Set("Overwrite", "T")
	}
	return request{method: "MOVE", path: from, header: header}
}

// The write method sends a PUT or a MOVE, and converts the response's status into an error.
func (v *Client) write(ctx context.Context, r request) error {
	switch status, err := v.status(ctx, r); {
	case err != nil || succeeded(status):
		return err
	case status == http.StatusPreconditionFailed:
		return errConcurrentWrite
	case isAbsent(status):
		return errWriteNotFound
	case status == http.StatusRequestEntityTooLarge:
		return grant.Errorf(vault.TooLarge, "the server behind this vault does not accept files of this size")
	case status == http.StatusBadRequest && r.body != nil, status == http.StatusUnsupportedMediaType,
		status == http.StatusUnprocessableEntity:
		return grant.Errorf(vault.Invalid, "the server behind this vault refuses this content or its media type")
	default:
		return unexpected(r.method, status)
	}
}

// canMove reports whether the server supports MOVE. It tries a MOVE with scratch files. Once a MOVE has succeeded, later calls
// skip the test.
func (f folder) canMove(ctx context.Context) (bool, error) {
	if !f.dav || f.writes.moves.Load() {
		return f.dav, nil
	}

	from := f.dir + scratchName()
	to := f.dir + scratchName()
	defer f.cleanUp(ctx, from)
	defer f.cleanUp(ctx, to)
	if err := f.write(ctx, putRequest(from, "", strings.NewReader("x"), 1)); err != nil {
		return false, err
	}

	status, err := f.status(ctx, f.moveRequest(from, to, false))
	// A 502 does not mean an outage here. A server behind a proxy returns 502 when it wrongly concludes that the Destination URL
	// belongs to another server.
	if err == nil && isOutage(status) && status != http.StatusBadGateway {
		err = unexpected("MOVE", status)
	}
	if succeeded(status) {
		f.writes.moves.Store(true)
	}
	return succeeded(status), err
}

// The stage method stores the complete upload under a scratch name.
func (f folder) stage(ctx context.Context, path string, u Upload) error {
	if err := f.write(ctx, putRequest(path, u.Type, u.Body, u.Size)); err != nil {
		return err
	}

	// Read the body to its EOF, because the last Read may still reject the upload, for example if the digest is wrong.
	if n, err := io.CopyN(io.Discard, u.Body, 1); n > 0 {
		return errors.New("the upstream storage server answered before it had the whole file")
	} else if err != io.EOF {
		return fmt.Errorf("cannot read the upload: %w", err)
	}
	_, err := f.verifySize(ctx, path, u.Size)
	return err
}

// checkWrite checks that the server can store a file under this name, and runs the optional precondition. Its lookup result lists
// the segments of the name that do not exist yet. If the file exists and there is a precondition, checkWrite also returns the
// file's metadata.
func (f folder) checkWrite(ctx context.Context, name string, check func(*File) error) (at lookup, old *File, _ error) {
	at, err := f.find(ctx, name)
	if err != nil {
		return at, nil, err
	}
	if at.unlisted != "" {
		return at, nil, errName(at.unlisted, "hides or changes")
	}

	// Try out each new segment that has an unusual name, since the server may hide or change it.
	for _, part := range at.missing {
		if isPortable(part) {
			continue
		}
		if err := f.probeName(ctx, part); err != nil {
			return at, nil, err
		}
	}

	if len(at.missing) == 0 {
		old, err = f.checkOld(ctx, name, check)
	} else if check != nil {
		err = check(nil)
	}
	return at, old, err
}

// checkOld runs the precondition on an existing file, and returns the file's metadata. Without a precondition, it returns nil.
func (f folder) checkOld(ctx context.Context, name string, check func(*File) error) (old *File, err error) {
	if check == nil {
		return nil, nil
	}
	old, err = f.stat(ctx, f.dir+name)
	if err != nil {
		return nil, err
	}
	return old, check(old)
}

// The commit method moves the staged file to its final name. If the argument "staged" is empty, the method uploads the file in
// place.
func (f folder) commit(ctx context.Context, name string, u Upload, staged string) (_ File, created bool, _ error) {
	unlock, err := f.writes.lock(ctx, f.dir, name)
	if err != nil {
		return File{}, false, err
	}
	defer unlock()

	at, old, err := f.checkWrite(ctx, name, u.Check)
	path := f.dir + name
	if err == nil && len(at.missing) > 1 { // a parent folder is missing too
		err = f.makeFolder(ctx, parent(path))
	}
	if err != nil {
		return File{}, false, err
	}

	created = len(at.missing) > 0
	if !created && u.BeforeOverwrite != nil {
		if old != nil {
			u.BeforeOverwrite(*old)
		} else if described, err := f.stat(ctx, path); err == nil {
			u.BeforeOverwrite(*described)
		}
	}

	r := putRequest(path, u.Type, u.Body, u.Size)
	switch { // conditional headers guard against another gate's write, if the server honours them
	case staged != "":
		r = f.moveRequest(staged, path, !created)
	case created:
		r.header.Set("If-None-Match", "*")
	case old != nil && strings.HasPrefix(old.ETag, `"`): // If-Match needs a strong ETag
		r.header.Set("If-Match", old.ETag)
	}

	ctx = context.WithoutCancel(ctx) // a client that disconnects now must not interrupt the write
	if err := f.write(ctx, r); err != nil {
		// The server may have kept a partial file, so remove the file if this write created it. After a 412 or a 404, keep the
		// file, because it may have existed before this write.
		mayHaveExisted := errors.Is(err, errConcurrentWrite) || errors.Is(err, errWriteNotFound)
		if created && staged == "" && !mayHaveExisted {
			f.cleanUp(ctx, path)
		}
		return File{}, false, err
	}

	file, err := f.verifySize(ctx, path, u.Size)
	if err != nil {
		if created {
			f.cleanUp(ctx, path)
		}
		return File{}, false, err
	}
	return *file, created, nil
}

// writeState is the state that all writes on a Client share.
type writeState struct {
	moves atomic.Bool // a MOVE has succeeded

	mu    sync.Mutex
	locks map[string]chan struct{} // each channel is closed when its lock is released
}

// lock serialises the writes in dir whose file names have the same first segment. It ignores differences such as letter case,
// because the server may put "Notes/a" and "notes/b" in the same folder.
func (w *writeState) lock(ctx context.Context, dir, name string) (unlock func(), _ error) {
	first, _, _ := strings.Cut(name, "/")
	key := dir + fold(first)
	mine := make(chan struct{})
	for {
		w.mu.Lock()
		other, held := w.locks[key]
		if !held {
			w.locks[key] = mine
		}
		w.mu.Unlock()

		if !held {
			unlock = func() {
				w.mu.Lock()
				defer w.mu.Unlock()
				delete(w.locks, key)
				close(mine)
			}
			return unlock, nil
		}

		select {
		case <-other:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}
