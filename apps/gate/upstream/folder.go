package upstream

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"
)

// This file finds out what exists at the upstream, and creates folders. It works with and without WebDAV.

// The folder type represents a folder at the upstream during one operation. The upstream is the storage server behind the gate.
// The folder is usually the top folder of one holder's strand.
type folder struct {
	*Client
	dir string // ends in a slash, or is empty for the root
	dav bool   // the server supports WebDAV's PROPFIND
}

// The open method returns the folder dir, and detects whether the server speaks WebDAV. If "create" is true, the method creates a
// missing folder, but never the root.
func (v *Client) open(ctx context.Context, dir string, create bool) (folder, error) {
	f := folder{Client: v, dir: dir}
	status, err := v.status(ctx, propfindRequest(dir))
	if err != nil {
		return f, err
	}
	if isOutage(status) {
		return f, unexpected("PROPFIND", status)
	}

	// The folder is absent, or the server has no WebDAV. Ping checks that the cause is not an outage or a missing root.
	if status != http.StatusMultiStatus {
		if err := v.Ping(ctx); err != nil {
			return f, err
		}
	}

	if create && isAbsent(status) {
		if err := v.makeFolder(ctx, dir); err != nil {
			return f, err
		}
		status, err = v.status(ctx, propfindRequest(dir))
	}
	f.dav = status == http.StatusMultiStatus
	return f, err
}

// kind describes what exists at a path.
type kind int

const (
	kindAbsent kind = iota
	kindFile
	kindFolder
)

// kindOf queries what exists at a path, which must not end in a slash.
func (f folder) kindOf(ctx context.Context, path string) (kind, error) {
	r := request{method: http.MethodHead, path: path}
	if f.dav {
		r = propfindRequest(path)
	}
	resp, err := f.send(ctx, r)
	if err != nil {
		return kindAbsent, err
	}
	defer discard(resp)

	switch status := resp.StatusCode; {
	case status == http.StatusMultiStatus:
		entries, err := parseMultistatus(io.LimitReader(resp.Body, 1<<20))
		if err != nil || len(entries) == 0 {
			return kindAbsent, errors.Join(errors.New("the upstream's answer to PROPFIND is empty or malformed"), err)
		}
		if entries[0].folder {
			return kindFolder, nil
		}
		return kindFile, nil
	case succeeded(status) && !f.dav:
		return kindFile, nil
	case status/100 == 3 && isFolder(resp.Header.Get("Location")):
		return kindFolder, nil
	case isAbsent(status) && !f.dav: // Solid treats "a" and "a/" as different names, but allows only one of them to exist
		status, err := f.status(ctx, request{method: http.MethodHead, path: path + "/"})
		if succeeded(status) {
			return kindFolder, nil
		}
		return kindAbsent, err
	case isAbsent(status):
		return kindAbsent, nil
	}

	// Any other status is an error. If the cause is an unusual name, return an error that asks the client for another name.
	dir := parent(path)
	if name := path[len(dir):]; !isPortable(name) && f.refusesName(ctx, resp.StatusCode, dir) {
		return kindAbsent, errName(name, "refuses")
	}
	return kindAbsent, unexpected(r.method, resp.StatusCode)
}

// File is the upstream's metadata of a file. ETag and Modified are zero if the upstream does not report them.
type File struct {
	Size     int64
	ETag     string
	Modified time.Time
}

// stat returns a file's metadata. It uses HEAD, which returns the same ETag that readers get. If the response has no length, stat
// uses GET and counts the bytes.
func (v *Client) stat(ctx context.Context, path string) (*File, error) {
	file, err := v.statBy(ctx, http.MethodHead, path)
	if err != nil || file.Size >= 0 {
		return file, err
	}
	return v.statBy(ctx, http.MethodGet, path)
}

func (v *Client) statBy(ctx context.Context, method, path string) (*File, error) {
	resp, err := v.send(ctx, request{method: method, path: path})
	if err != nil {
		return nil, err
	}
	defer discard(resp)
	if resp.StatusCode != http.StatusOK {
		return nil, unexpected(method, resp.StatusCode)
	}

	file := &File{Size: resp.ContentLength, ETag: resp.Header.Get("Etag")}
	file.Modified, _ = http.ParseTime(resp.Header.Get("Last-Modified"))
	if method == http.MethodGet {
		file.Size, err = io.Copy(io.Discard, resp.Body)
		if err != nil {
			return nil, err
		}
	}
	return file, nil
}

// verifySize returns the metadata of the file at path, or an error if the file does not have the expected size.
func (v *Client) verifySize(ctx context.Context, path string, size int64) (*File, error) {
	file, err := v.stat(ctx, path)
	if err == nil && file.Size != size {
		return nil, fmt.Errorf("the upstream was sent %d bytes, but has stored %d: run dcann gate check", size, file.Size)
	}
	return file, err
}

// makeFolder creates a folder and its missing parents. It does nothing on a server without WebDAV. It ignores most failures
// of MKCOL, because the following PUT reports them.
func (v *Client) makeFolder(ctx context.Context, dir string) error {
	if dir == "" {
		return nil
	}
	status, err := v.status(ctx, propfindRequest(dir))
	if err != nil || status != http.StatusNotFound { // the folder exists, or the server has no WebDAV
		return err
	}

	if err := v.makeFolder(ctx, parent(dir)); err != nil {
		return err
	}
	status, err = v.status(ctx, request{method: "MKCOL", path: dir})
	if status == http.StatusInsufficientStorage {
		return unexpected("MKCOL", status)
	}
	return err
}

// parent returns the folder that contains path, with its final slash, or "" for the root.
func parent(path string) string {
	return path[:strings.LastIndex(strings.TrimSuffix(path, "/"), "/")+1]
}
