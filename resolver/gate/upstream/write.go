package upstream

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
)

// Create writes a file that does not exist yet, or returns ErrExists. An error of body is returned wrapped. Some
// WebDAV servers ignore If-None-Match, so Create also asks first; two calls at once need different paths there.
func (v *Vault) Create(ctx context.Context, path, contentType string, body io.Reader) error {
	if err := CheckPath(path); err != nil {
		return err
	}
	put := request{method: http.MethodPut, path: path, header: http.Header{"If-None-Match": {"*"}}, body: body, length: -1}
	if err := v.preparePut(ctx, &put, contentType); err != nil {
		return err
	}
	status, err := v.status(ctx, request{method: http.MethodHead, path: path})
	switch {
	case err != nil:
		return err
	case done(status):
		return ErrExists
	case !absent(status):
		return unexpected(http.MethodHead, status)
	}
	status, err = v.status(ctx, put)
	switch {
	case err == nil && done(status):
		return nil
	case err == nil && status == http.StatusPreconditionFailed:
		return ErrExists
	case err == nil:
		err = unexpected(http.MethodPut, status)
	}
	// A server that writes in place has kept the beginning. If it cannot be reached, there is no more to do.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), v.options.Timeout)
	defer cancel()
	_, _ = v.status(ctx, request{method: http.MethodDelete, path: path})
	return err
}

func absent(status int) bool { return status == http.StatusNotFound || status == http.StatusGone }

// preparePut gives the request the type that Solid insists on, and makes the folders that WebDAV insists on. That
// cannot wait for a refusal, since a streamed body can be sent only once.
func (v *Vault) preparePut(ctx context.Context, put *request, contentType string) error {
	if isFolder(put.path) {
		return fmt.Errorf("%w: a file's name cannot end in a slash", ErrPath)
	}
	put.header.Set("Content-Type", cmp.Or(contentType, unknownType))
	return v.makeFolder(ctx, parent(put.path))
}

// makeFolder does nothing on a server without WebDAV. It leaves it to the PUT to report a refusal.
func (v *Vault) makeFolder(ctx context.Context, dir string) error {
	if dir == "" {
		return nil
	}
	status, err := v.status(ctx, request{method: "PROPFIND", path: dir, header: http.Header{"Depth": {"0"}}})
	if err != nil || status != http.StatusNotFound {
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

// parent returns "" for the root.
func parent(path string) string {
	return path[:strings.LastIndex(strings.TrimSuffix(path, "/"), "/")+1]
}

// RemoveAll removes a folder and all in it. A folder that does not exist is no error.
func (v *Vault) RemoveAll(ctx context.Context, dir string) error {
	dir = strings.TrimSuffix(dir, "/") + "/"
	if err := CheckPath(dir); err != nil {
		return err
	}
	return v.remove(ctx, dir)
}

func (v *Vault) remove(ctx context.Context, path string) error {
	status, err := v.status(ctx, request{method: http.MethodDelete, path: path})
	if status == http.StatusConflict && isFolder(path) { // Solid removes only empty folders
		if err := v.empty(ctx, path); err != nil {
			return err
		}
		status, err = v.status(ctx, request{method: http.MethodDelete, path: path})
	}
	if err != nil || done(status) || absent(status) {
		return err
	}
	return unexpected(http.MethodDelete, status)
}

func (v *Vault) empty(ctx context.Context, dir string) error {
	items, err := v.List(ctx, dir)
	if err != nil {
		return err
	}
	for _, item := range items {
		if err := v.remove(ctx, dir+item.Name); err != nil {
			return err
		}
	}
	return nil
}
