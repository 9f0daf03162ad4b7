package files

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

	"github.com/dcann/dcann/apps/gate/internal/journal"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/gate/internal/uploads"
	"github.com/dcann/dcann/apps/gate/upstream"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/wire"
)

// UpstreamBackend is the Backend of a gate whose files are on an upstream WebDAV or Solid server. The gate's store holds only a
// row for each customer's folder, and a revision number for each file that the gate has written.
//
// An upstream that has lost its disk looks the same as an upstream with no files. To tell them apart, RecordWhetherFolderExists
// remembers folders that were seen at the upstream. UpstreamFolders.verify fails if all those folders are gone.
type UpstreamBackend struct{ UpstreamFolders }

// Values for the last argument of RecordWhetherFolderExists. They say whether the caller expects the folder to exist at the upstream.
const (
	ExpectFolder   = true
	expectNoFolder = false
)

// toUpstream translates a target's path to the path at the upstream. The two are normally equal. They differ if the provider has
// assigned an existing upstream folder whose name is not a valid path, such as "anna@example.org".
func (p UpstreamBackend) toUpstream(ctx context.Context, at rows.FileLocation) (_ rows.FileLocation, err error) {
	if strings.HasPrefix(at.Path, rows.MappedPathPrefix) {
		at.Path, err = rows.Query(ctx, p.Store, func(t *rows.Txn) string { return t.UpstreamFolderName(at.Path) })
	}
	return at, err
}

// listAll lists a folder. It trusts an empty listing only if the upstream has not lost its disk.
func (p UpstreamBackend) listAll(ctx context.Context, at rows.FileLocation) ([]upstream.Item, error) {
	remote, err := p.toUpstream(ctx, at)
	if err != nil {
		return nil, err
	}

	items, err := p.Vault.ListSubfolder(ctx, remote.Path+"/", remote.Name)
	if err != nil {
		return nil, wrapUpstreamError(err)
	}

	if len(items) == 0 {
		return nil, p.verify(ctx)
	}
	p.RecordWhetherFolderExists(ctx, at, ExpectFolder)
	return items, nil
}

// toUpstreamForWrite is like toUpstream, but first checks that the upstream has not lost its disk.
func (p UpstreamBackend) toUpstreamForWrite(ctx context.Context, at rows.FileLocation) (rows.FileLocation, error) {
	if err := p.verify(ctx); err != nil {
		return at, err
	}
	return p.toUpstream(ctx, at)
}

// The method delete removes a file. The last argument checks the precondition, and may be nil.
func (p UpstreamBackend) delete(ctx context.Context, at rows.FileLocation, check func(*upstream.File) error) error {
	remote, err := p.toUpstreamForWrite(ctx, at)
	if err != nil {
		return err
	}
	if err := p.Vault.Delete(ctx, remote.Path+"/", remote.Name, check); err != nil {
		return wrapUpstreamError(err)
	}

	// The folder may be gone now: a server backed by a bucket drops a folder with its last file.
	p.RecordWhetherFolderExists(context.WithoutCancel(ctx), at, expectNoFolder)
	dropRevision(context.WithoutCancel(ctx), p.Store, at)
	return nil
}

// The method forward proxies a request to the upstream. If the transfer is interrupted, the proxy panics with
// http.ErrAbortHandler, and the method turns that panic into an error. A part of the response may have been sent by then.
func (p UpstreamBackend) forward(w http.ResponseWriter, r *http.Request, at rows.FileLocation) (err error) {
	defer func() {
		if cause := recover(); cause == http.ErrAbortHandler {
			err = wrapUpstreamError(errors.New("the transfer was interrupted"))
		} else if cause != nil {
			panic(cause)
		}
	}()

	if at, err = p.toUpstream(r.Context(), at); err != nil {
		return err
	}

	checked := &notFoundCheckingWriter{ResponseWriter: w, verify: func() error { return p.verify(r.Context()) }}
	if err := p.Vault.ProxyRead(checked, r, at.RelativeURLPath()); err != nil {
		return wrapUpstreamError(err)
	}
	return checked.err
}

// notFoundCheckingWriter is a ResponseWriter that forwards a 404 or 410 only after UpstreamFolders.verify has confirmed that the
// upstream still has its disk. The proxy sends no body with these statuses.
type notFoundCheckingWriter struct {
	http.ResponseWriter
	verify func() error
	err    error
}

func (c *notFoundCheckingWriter) WriteHeader(status int) {
	if status == http.StatusNotFound || status == http.StatusGone {
		c.err = c.verify()
	}
	if c.err == nil {
		c.ResponseWriter.WriteHeader(status)
	}
}

// Read proxies a request for a file to the upstream. It also proxies a request for a listing in one of the upstream's formats,
// such as Turtle. It serves all other listings in the gate's own format.
func (p UpstreamBackend) Read(w http.ResponseWriter, r *http.Request, target rows.FileLocation) error {
	accept := r.Header.Get("Accept")
	acceptsJSON := accept == "" || accept == "*/*" || strings.HasPrefix(accept, wire.TypeJSON)
	if !target.IsFolder() || !acceptsJSON {
		return p.forward(w, r, target)
	}
	return serveListing(w, r, p, target)
}

func (p UpstreamBackend) list(ctx context.Context, at rows.FileLocation, q listQuery) (l vault.Listing, _ error) {
	items, err := p.listAll(ctx, at)
	if errors.Is(err, upstream.ErrListedFolderMissing) { // keep other subfolders readable, but flag the listing as incomplete
		return vault.Listing{Omitted: 1}, nil
	}
	if err != nil {
		return l, err
	}

	for _, item := range items {
		if !q.matches(item.Name) {
			continue
		}
		if len(l.Items) == cmp.Or(q.limit, 10*rows.PageSize) {
			l.Next = l.Items[len(l.Items)-1].Name
			break
		}

		// Omit the names that a client could not request through the gate, and count how many were omitted.
		validAtGate := vault.CheckStoredName(strings.TrimSuffix(at.Name+item.Name, "/")) == nil
		if !validAtGate || upstream.CheckPath(at.RelativeURLPath()+item.Name) != nil {
			l.Omitted++
			continue
		}
		l.Items = append(l.Items, vault.Item{Name: item.Name, Size: item.Size, Modified: item.Modified.UTC()})
	}
	return l, nil
}

func (p UpstreamBackend) hasExactName(ctx context.Context, at rows.FileLocation) (bool, error) {
	at, err := p.toUpstream(ctx, at)
	if err != nil {
		return false, err
	}

	found, err := p.Vault.HasEntryWithExactName(ctx, at.Path+"/", at.Name)
	if err == nil && !found {
		return false, p.verify(ctx)
	}
	return found, wrapUpstreamError(err)
}

func (p UpstreamBackend) Write(w http.ResponseWriter, r *http.Request, target rows.FileLocation, body *uploads.Upload) (err error) {
	var f upstream.File
	var created bool
	if body == nil {
		err = p.delete(r.Context(), target, conditions(r.Header))
	} else {
		f, created, err = p.put(r.Context(), target, body, conditions(r.Header))
	}
	if err != nil {
		return err
	}

	// Companies may have subscribed to changes of this file.
	if err := p.Store.RecordFileChange(r.Context(), target); err != nil {
		return err
	}

	if f.ETag != "" {
		w.Header().Set("Etag", f.ETag)
	}
	if created {
		w.WriteHeader(http.StatusCreated)
	} else {
		w.WriteHeader(http.StatusNoContent)
	}
	return nil
}

// conditions returns a function that checks a write's HTTP preconditions. It returns nil if the write has no preconditions. The
// gate checks them itself, because some upstreams ignore them.
func conditions(h http.Header) func(*upstream.File) error {
	if h.Get("If-Match")+h.Get("If-None-Match")+h.Get("If-Unmodified-Since") == "" {
		return nil
	}

	h = h.Clone()
	for i, tags := range h["If-Match"] { // Apache marks an ETag as weak for a second after the write
		h["If-Match"][i] = strings.ReplaceAll(tags, `W/"`, `"`)
	}

	return func(old *upstream.File) error {
		if old == nil {
			return preconditions(h, nil)
		}
		etag := strings.Trim(strings.TrimPrefix(old.ETag, "W/"), `"`)
		return preconditions(h, &rows.File{Blob: etag, Modified: old.Modified.Unix()})
	}
}

// The method put uploads a file to the upstream, and records the file's revision.
func (p UpstreamBackend) put(ctx context.Context, at rows.FileLocation, body *uploads.Upload,
	check func(*upstream.File) error) (_ upstream.File, created bool, _ error) {
	remote, err := p.toUpstreamForWrite(ctx, at)
	if err != nil {
		return upstream.File{}, false, err
	}

	var replaced upstream.File
	content := upstream.Upload{
		Body:            deadlineClearingReader{body},
		Size:            body.DeclaredSize,
		Type:            body.MediaType,
		Check:           check,
		BeforeOverwrite: func(old upstream.File) { replaced = old },
	}
	f, created, err := p.Vault.Put(ctx, remote.Path+"/", remote.Name, content)
	if err == nil {
		p.RecordWhetherFolderExists(ctx, at, ExpectFolder)
		recordRevision(context.WithoutCancel(ctx), p.Store, at, replaced, f, body.SHA256())
	}
	return f, created, wrapUpstreamError(err)
}

// deadlineClearingReader wraps an upload, and clears the response's write deadline once the body has been read. Some uploads are
// first buffered on disk, and forwarding the buffered upload to the upstream can take longer than the deadline allows.
type deadlineClearingReader struct{ *uploads.Upload }

func (a deadlineClearingReader) Read(b []byte) (int, error) {
	n, err := a.Upload.Read(b)
	if err == io.EOF {
		a.ClearWriteDeadline()
	}
	return n, err
}

func (p UpstreamBackend) add(ctx context.Context, at rows.FileLocation, body *uploads.Upload, done *completion) error {
	if _, _, err := p.put(ctx, at, body, conditions(http.Header{"If-None-Match": {"*"}})); err != nil {
		return err
	}

	done.prepare()
	err := p.Store.Update(ctx, at.Holder, func(t *rows.Txn) error {
		t.RecordFileChange(at)
		return done.commit(t)
	})
	if _, refused := errors.AsType[*grant.Error](err); refused { // never keep an appended file that has no receipt
		_ = p.delete(context.WithoutCancel(ctx), at, nil)
	}
	return err
}

func (p UpstreamBackend) remove(ctx context.Context, at rows.FileLocation) error {
	if err := p.delete(ctx, at, nil); err != nil {
		return err
	}
	return p.Store.RecordFileChange(ctx, at)
}

func (p UpstreamBackend) ClearFolder(ctx context.Context, folder rows.Folder) error {
	path := folder.Path
	at, err := p.toUpstreamForWrite(ctx, rows.FileLocation{Path: path})
	if err != nil {
		return err
	}

	doubt := p.testResult(ctx, path)
	if doubt != nil && !isVerdict(doubt) {
		return doubt
	}

	// Forget the folder first, so that UpstreamFolders.verify does not mistake the folder's absence for a lost disk.
	err = p.Store.DeleteKeys(ctx, []string{rows.PrefixFolderSeen + path})
	if err != nil {
		return err
	}

	err = p.Vault.RemoveAll(ctx, at.RelativeURLPath())
	// The upstream may have been too full to be tested. The deletion may have freed enough space, so run the test again.
	if err == nil && errors.Is(doubt, upstream.ErrNoScratch) && p.testResult(ctx, "") == nil {
		doubt = nil
		err = p.Vault.RemoveAll(ctx, at.RelativeURLPath())
	}
	if doubt != nil { // the deletion may have worked, but the gate cannot verify it
		return p.recordLeftovers(ctx, folder, at.Path, doubt)
	}
	if err != nil {
		return wrapUpstreamError(fmt.Errorf("delete the upstream's folder for %s: %w", path, err))
	}
	return p.Store.Update(ctx, folder.Holder, func(t *rows.Txn) error {
		journal.ReleaseFolderClaim(t, folder.Holder, at.Path, p.Now())
		return nil
	})
}

func (p UpstreamBackend) isEmpty(ctx context.Context, at rows.Folder) (bool, error) {
	items, err := p.listAll(ctx, rows.FileLocation{Holder: at.Holder, Path: at.Path})
	if errors.Is(err, errors.ErrUnsupported) { // without a listing, assume that files may exist
		return false, nil
	}
	return len(items) == 0, err
}
