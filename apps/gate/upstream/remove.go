package upstream

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/retry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// Delete removes the file with this name in the folder dir. It never removes a folder, or a file whose name is spelled
// differently. The optional precondition works like Upload.Check. A rejected request returns a *grant.Error.
func (v *Client) Delete(ctx context.Context, dir, name string, precondition func(old *File) error) error {
	if err := checkFile(dir, name); err != nil {
		return err
	}
	const create = false
	f, err := v.open(ctx, dir, create)
	if err != nil {
		return err
	}

	unlock, err := v.writes.lock(ctx, dir, name)
	if err != nil {
		return err
	}
	defer unlock()

	at, err := f.find(ctx, name)
	if err != nil {
		return err
	}
	if len(at.missing) > 0 { // some segment of the name does not exist
		return grant.Errorf(vault.NotFound, "there is no such file")
	}
	if _, err := f.checkOld(ctx, name, precondition); err != nil {
		return err
	}

	if err := v.remove(ctx, dir+name); err != nil {
		return err
	}
	if kind, err := f.kindOf(ctx, dir+name); err != nil || kind != kindFile {
		return err
	}
	if kept, err := v.HasEntryWithExactName(ctx, dir, name); err != nil || !kept { // kindOf may have matched a similar name
		return err
	}
	return errors.New("the upstream has accepted a DELETE, but still has the file: run dcann gate check")
}

// RemoveFiles removes the named files from the folder dir, with one request each. It never removes a folder. Unlike Delete, it
// does not look the names up first, so pass only names that the upstream has listed and served as files. A missing file is not an
// error.
func (v *Client) RemoveFiles(ctx context.Context, dir string, names []string) error {
	policy := retry.Policy{For: 10 * time.Second, First: 250 * time.Millisecond, Max: busyRest, If: retry.IfErrorIs(errBusy)}
	for _, name := range names {
		if err := checkFile(dir, name); err != nil {
			return err
		}

		status, err := retry.Do(ctx, policy, func() (int, error) {
			status, err := v.status(ctx, request{method: http.MethodDelete, path: dir + name})
			if isBusy(status) {
				return status, errBusy
			}
			return status, err
		})
		if err != nil {
			return err
		}
		if !succeeded(status) && !isAbsent(status) {
			return unexpected(http.MethodDelete, status)
		}
	}
	return nil
}

// cleanUp removes one of the gate's temporary files or folders, even after ctx is cancelled. It ignores failures.
func (v *Client) cleanUp(ctx context.Context, path string) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), v.options.Timeout)
	defer cancel()
	_ = v.remove(ctx, path)
}

// RemoveAll removes a folder with its contents. A missing folder is not an error. RemoveAll fails if the upstream still lists
// children of the folder afterwards. The result is only as reliable as the upstream's listings: see VerifyListAndDelete.
func (v *Client) RemoveAll(ctx context.Context, dir string) error {
	dir = strings.TrimSuffix(dir, "/") + "/"
	if err := CheckPath(dir); err != nil {
		return err
	}
	if err := v.remove(ctx, dir); err != nil {
		return err
	}

	left, err := v.list(ctx, dir)
	if err == nil && len(left) > 0 {
		return fmt.Errorf("the upstream has accepted the DELETE of a folder, but still lists %d of its children", len(left))
	}
	if errors.Is(err, errors.ErrUnsupported) {
		return nil
	}
	return err
}

// remove deletes a file or a folder. A 404 counts as success only if the server's root exists, because a proxy in front of a dead
// server answers 404 even for a file that still exists.
func (v *Client) remove(ctx context.Context, path string) error {
	status, err := v.status(ctx, request{method: http.MethodDelete, path: path})
	if status == http.StatusConflict && isFolder(path) { // Solid removes only empty folders
		if err := v.removeChildren(ctx, path); err != nil {
			return err
		}
		status, err = v.status(ctx, request{method: http.MethodDelete, path: path})
	}

	if err != nil || succeeded(status) {
		return err
	}
	if isAbsent(status) {
		return v.Ping(ctx)
	}
	return unexpected(http.MethodDelete, status)
}

func (v *Client) removeChildren(ctx context.Context, dir string) error {
	items, err := v.list(ctx, dir)
	if err != nil {
		return err
	}
	for _, item := range usable(items) {
		if err := v.remove(ctx, dir+item.Name); err != nil {
			return err
		}
	}
	return nil
}
