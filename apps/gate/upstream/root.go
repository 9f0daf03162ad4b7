package upstream

import (
	"context"
	"errors"
	"net/http"
	"strings"
)

// This file checks that the upstream is up and has its root folder, and classifies its HTTP statuses.

var (
	// errNoRoot means that the upstream returns 404 for its root, so its other 404s cannot be trusted. The cause can be a proxy
	// whose storage server is down, or a server whose directory is gone.
	errNoRoot = errors.New("the upstream answers 404 for its own root: check that the storage server is running, " +
		"and that the setting 'upstream' has the right URL")
	// errNoFolders means that the upstream is a plain HTTP store, which has files but no folders, not even a root.
	errNoFolders = errors.New("the upstream storage server does not support folders")
)

// Ping returns an error unless the upstream responds, accepts the gate's credential, and still has its root folder.
func (v *Client) Ping(ctx context.Context) error {
	if err := v.checkRoot(ctx); err != errNoFolders {
		return err
	}
	return nil
}

// checkRoot requests the root with PROPFIND, and falls back to HEAD. A 403 counts as success, since the gate may have permissions
// only inside its customers' folders.
func (v *Client) checkRoot(ctx context.Context) error {
	davStatus, err := v.status(ctx, propfindRequest(""))
	if err != nil || davStatus == http.StatusMultiStatus {
		return err
	}
	if isOutage(davStatus) {
		return unexpected("PROPFIND", davStatus)
	}

	resp, err := v.send(ctx, request{method: http.MethodHead})
	if err != nil {
		return err
	}
	discard(resp)

	// A 404 for the root is normal on a plain HTTP store. On a WebDAV or Solid server, it means that the root is missing. A
	// WebDAV server is recognised by its 404 to the PROPFIND. A Solid server is recognised by the Link header, which it sends
	// even for an absent resource.
	solid := resp.Header.Get("Link") != ""
	switch status := resp.StatusCode; {
	case isAbsent(status) && (isAbsent(davStatus) || solid):
		return errNoRoot
	case isAbsent(status):
		return errNoFolders
	case isOutage(status):
		return unexpected(http.MethodHead, status)
	}
	return nil
}

// HasFolder reports whether a folder exists. It needs no permissions above that folder. A plain HTTP store has no folders.
func (v *Client) HasFolder(ctx context.Context, dir string) (bool, error) {
	dir = strings.TrimSuffix(dir, "/") + "/"
	if err := CheckPath(dir); err != nil {
		return false, err
	}

	// Try WebDAV first: f.dav is true if PROPFIND has found the folder. Otherwise try HEAD, in case the server has no WebDAV.
	const create = false
	f, err := v.open(ctx, dir, create)
	if err != nil || f.dav {
		return f.dav, err
	}

	status, err := v.status(ctx, request{method: http.MethodHead, path: dir})
	if err == nil && isOutage(status) {
		err = unexpected(http.MethodHead, status)
	}
	return succeeded(status), err
}

// propfindRequest returns the WebDAV request for the properties of one file or folder.
func propfindRequest(path string) request {
	return request{method: "PROPFIND", path: path, header: http.Header{"Depth": {"0"}}}
}

// isOutage reports whether a status means that the upstream cannot serve any request at the moment, regardless of the method.
func isOutage(status int) bool {
	serverError := status/100 == 5 && status != http.StatusNotImplemented
	return serverError || status == http.StatusUnauthorized || status == http.StatusTooManyRequests
}

func isBusy(status int) bool {
	return status == http.StatusTooManyRequests || status == http.StatusServiceUnavailable
}

func isAbsent(status int) bool { return status == http.StatusNotFound || status == http.StatusGone }
