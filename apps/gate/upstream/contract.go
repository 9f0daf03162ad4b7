package upstream

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/dcann/dcann/apps/storage"
)

// This file tests the upstream behaviour that moves and erasures depend on (see the contract in docs/apps/upstream.md). The tests
// run in order in one scratch folder, and later tests use the files of earlier ones.

var (
	// ErrNoListing means that the upstream stores and deletes files, but cannot list a folder. The contract allows that.
	ErrNoListing = errors.New("the upstream lists no folders")
	// ErrNoScratch means that the contract tests are inconclusive, because the upstream rejects their scratch files. It may be
	// full or read-only.
	ErrNoScratch = errors.New("the upstream refuses the files of the gate's test")
)

// These test files have portable names, since a server may reject or change unusual names. Client.RunCompatibilityChecks tests
// unusual names separately.
const (
	// keptFile is never deleted by a test. Its name shares a prefix with the subfolder "sub/".
	keptFile    = "sub.txt"
	plainFile   = "plain.txt"
	deepFile    = "sub/deep/empty"
	testContent = "content"
)

// The number of files that the paging test creates. An S3 listing has 1,000 entries per page, so the full test needs two pages.
const (
	QuickPagingFiles = 101
	FullPagingFiles  = 1001
)

// FileCountForPagingTest returns how many files the paging test must create to show that the server does not truncate the
// listings of dir. If dir's tree has fewer than QuickPagingFiles entries, that many files are enough. For a larger tree, a tree
// with many folders, or one that cannot be listed, the result is FullPagingFiles.
func (v *Client) FileCountForPagingTest(ctx context.Context, dir string) int {
	const maxFolders = 16
	entries := 0
	for i, dirs := 0, []string{dir}; i < len(dirs); i++ {
		items, err := v.list(ctx, dirs[i])
		entries += len(items)
		if err != nil || entries >= QuickPagingFiles || i == maxFolders {
			return FullPagingFiles
		}

		for _, item := range usable(items) {
			if isFolder(item.Name) {
				dirs = append(dirs, dirs[i]+item.Name)
			}
		}
	}
	return QuickPagingFiles
}

// VerifyListAndDelete tests that the upstream returns complete listings and really deletes files. To test paging, it creates the
// given number of small files in a scratch folder, and removes them afterwards.
//
// The scratch folder is created in the root, or in fallbackDir if the gate may not write to the root. fallbackDir is empty or
// ends in a slash.
//
// The error is ErrNoListing, ErrNoScratch, or an error that names the failed request.
func (v *Client) VerifyListAndDelete(ctx context.Context, fallbackDir string, pagingFileCount int) error {
	t, err := v.beginTrial(ctx, "")
	if err != nil && fallbackDir != "" {
		t, err = v.beginTrial(ctx, fallbackDir)
	}
	if err != nil {
		return fmt.Errorf("%w: %w", ErrNoScratch, err)
	}

	for _, finding := range t.run(ctx, t.contractTests(pagingFileCount)) {
		if errors.Is(finding.Err, storage.ErrFull) || finding.Err != nil && t.refused.Load() {
			return fmt.Errorf("%w: %w", ErrNoScratch, finding.Err)
		}
		if finding.Err != nil {
			return finding.Err
		}
	}
	if t.unlisted {
		return ErrNoListing
	}
	return nil
}

func (t *trial) contractTests(paging int) []test {
	return []test{
		{"write and read", t.checkFiles},
		{"absent names", t.checkAbsence},
		{"listing", t.checkListing},
		{"deleting a file", t.checkFileDeletion},
		{"deleting a folder", t.checkFolderDeletion},
		{"paging", func(ctx context.Context) (string, error) { return t.checkPaging(ctx, paging) }},
	}
}

func (t *trial) checkFiles(ctx context.Context) (string, error) {
	if err := t.makeFolder(ctx, parent(t.dir+deepFile)); err != nil {
		return "", err
	}
	for _, file := range [][2]string{{deepFile, ""}, {plainFile, "to be overwritten"}, {plainFile, testContent}} {
		if err := t.put(ctx, file[0], file[1]); err != nil {
			return "", err
		}
		if _, err := t.expectContent(ctx, file[0], file[1]); err != nil {
			return "", err
		}
	}

	file, err := t.stat(ctx, t.dir+plainFile)
	if err == nil && file.Size != int64(len(testContent)) {
		err = fmt.Errorf("got %d", file.Size)
	}
	return "", t.failure(http.MethodHead, plainFile, fmt.Sprintf("200 with the Content-Length %d", len(testContent)), err)
}

// expectContent downloads a file, checks that it has the given content, and returns the response header.
func (t *trial) expectContent(ctx context.Context, name, content string) (http.Header, error) {
	const want = "200 with the bytes of the last PUT"
	resp, err := t.send(ctx, request{method: http.MethodGet, path: t.dir + name})
	if err != nil {
		return nil, t.failure(http.MethodGet, name, want, err)
	}
	defer discard(resp)

	back, err := io.ReadAll(io.LimitReader(resp.Body, int64(len(content))+1))
	if resp.StatusCode != http.StatusOK {
		err = unexpected(http.MethodGet, resp.StatusCode)
	} else if err == nil && string(back) != content {
		err = errors.New("got different content")
	}
	return resp.Header, t.failure(http.MethodGet, name, want, err)
}

// checkAbsence tests the responses that tell the gate whether a name is unused, a file or a folder.
func (t *trial) checkAbsence(ctx context.Context) (string, error) {
	if err := t.expect(ctx, http.MethodHead, "absent", isAbsent, "404 for a file that does not exist"); err != nil || t.dav {
		return "", err
	}
	if err := t.expect(ctx, http.MethodHead, "absent/", isAbsent, "404 for a folder that does not exist"); err != nil {
		return "", err
	}

	if _, err := t.list(ctx, t.dir+"absent/"); err != nil && !errors.Is(err, errors.ErrUnsupported) {
		return "", t.failure("PROPFIND", "absent/", "405, and then 404 on GET, for a folder that does not exist", err)
	}

	notAFile := func(status int) bool { return isAbsent(status) || status/100 == 3 }
	return "", t.expect(ctx, http.MethodHead, "sub", notAFile, "404 for a folder's name without its final slash")
}

func (t *trial) checkListing(ctx context.Context) (string, error) {
	items, err := t.List(ctx, t.dir)
	if errors.Is(err, errors.ErrUnsupported) && !errors.Is(err, errListingType) {
		t.unlisted = true
		return "it lists no folders, so holders can neither list nor move their files, and an erasure leaves the deletion to you", nil
	}
	if err != nil {
		return "", t.listingFailure("", "a listing", err)
	}

	var names []string
	for _, item := range items {
		names = append(names, item.Name)
	}
	got := fmt.Errorf("it has the names %q", names)
	switch {
	case len(items) == 0:
		return "", t.listingFailure("", "a listing of the files that were just written",
			errors.New("the folder is empty or absent. A server without folders must answer 404 to HEAD of its root too"))
	case !slices.Contains(names, "sub/"):
		return "", t.listingFailure("", `a listing with the subfolder "sub/"`, got)
	case !slices.Equal(names, []string{plainFile, keptFile, "sub/"}):
		return "", t.listingFailure("", "a listing of exactly two files and one subfolder", got)
	}

	if !t.dav {
		if err := t.expect(ctx, http.MethodHead, "sub/", succeeded, "200 for a folder that exists"); err != nil {
			return "", err
		}
	}

	size := items[0].Size
	if size != 0 && size != int64(len(testContent)) {
		want := fmt.Sprintf("a listing with the size %d for the file %q", len(testContent), plainFile)
		return "", t.listingFailure("", want, fmt.Errorf("got %d", size))
	}
	return quirkIf(size == 0 || items[0].Modified.IsZero(), "its listings lack the size or the time of files, so the gate's do too"), nil
}

func (t *trial) listingFailure(name, want string, got error) error {
	if t.dav {
		return t.failure("PROPFIND", name, want, got)
	}
	return t.failure(http.MethodGet, name, want, got)
}

func (t *trial) checkFileDeletion(ctx context.Context) (string, error) {
	if err := t.expect(ctx, http.MethodDelete, plainFile, succeeded, "204"); err != nil {
		return "", err
	}
	return "", t.expect(ctx, http.MethodHead, plainFile, isAbsent, "404 after a DELETE of this file")
}

func (t *trial) checkFolderDeletion(ctx context.Context) (string, error) {
	if t.unlisted {
		return notTested, nil
	}

	if err := t.remove(ctx, t.dir+"sub/"); err != nil {
		return "", t.failure(http.MethodDelete, "sub/", "409 while the folder has children, and 204 once they are deleted", err)
	}
	for _, name := range []string{deepFile, "sub/"} {
		if err := t.expect(ctx, http.MethodHead, name, isAbsent, `404 after a DELETE of the folder "sub/"`); err != nil {
			return "", err
		}
	}
	return "", t.expect(ctx, http.MethodHead, keptFile, succeeded, `200, because this file is not in the deleted folder "sub/"`)
}

func (t *trial) checkPaging(ctx context.Context, files int) (string, error) {
	if t.unlisted {
		return notTested, nil
	}

	name := func(i int) string { return fmt.Sprintf("many/%04d", i) }
	if err := t.makeFolder(ctx, t.dir+"many/"); err != nil {
		return "", err
	}
	if err := t.put(ctx, name(0), "x"); err != nil { // write one file alone first, since that may create the folder
		return "", err
	}

	writers, writing := errgroup.WithContext(ctx)
	writers.SetLimit(4)
	for i := 1; i < files && writing.Err() == nil; i++ {
		writers.Go(func() error { return t.put(ctx, name(i), "x") })
	}
	if err := writers.Wait(); err != nil {
		return "", err
	}

	items, err := t.List(ctx, t.dir+"many/")
	if err == nil && len(items) != files {
		err = fmt.Errorf("it has %d", len(items))
	}
	return "", t.listingFailure("many/", fmt.Sprintf("one listing with all %d files", files), err)
}

const notTested = "not tested, because it lists no folders"

// The put method writes a file with a single request.
func (t *trial) put(ctx context.Context, name, content string) error {
	status, err := t.status(ctx, putRequest(t.dir+name, "", strings.NewReader(content), int64(len(content))))
	if err == nil && !succeeded(status) {
		t.refused.Store(true)
		err = unexpected(http.MethodPut, status)
	}
	return t.failure(http.MethodPut, name, "201 or 204", err)
}
