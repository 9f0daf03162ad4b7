package upstream

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/dcann/dcann/registry/grant"
)

// This file implements "dcann gate check". It runs the contract tests (contract.go), and then probes the upstream for quirks that
// the gate must work around.

// RunCompatibilityChecks tests the upstream in a scratch folder below the upstream's root, and then removes the scratch folder.
// The tests stop at the first CheckResult with an error.
func (v *Client) RunCompatibilityChecks(ctx context.Context) []CheckResult {
	if err := v.Ping(ctx); err != nil {
		err = folder{Client: v}.failure("PROPFIND and HEAD", "", "405 and 200, or WebDAV's 207", err)
		return []CheckResult{{Test: "root", Err: err}}
	}
	t, err := v.beginTrial(ctx, "")
	if err != nil {
		return []CheckResult{{Test: "root", Err: err}}
	}

	quirks := []test{
		{"credential", t.checkCredential},
		{"binary files", t.checkContent},
		{"media types", t.checkMediaType},
		{"large files", t.checkLarge},
		{"overwriting", t.checkMove},
		{"preconditions", t.checkPreconditions},
		{"ETags", t.checkETags},
		{"folders as files", t.checkDelete},
		{"encoded names", t.checkEncoding},
		{"names", t.checkNames},
		{"case", t.checkCase},
	}
	return append([]CheckResult{{Test: "root"}}, t.run(ctx, append(t.contractTests(FullPagingFiles), quirks...))...)
}

func quirkIf(has bool, quirk string) string {
	if has {
		return quirk
	}
	return ""
}

func (f folder) store(ctx context.Context, name, content string) (File, error) {
	file, _, err := f.Put(ctx, f.dir, name, Upload{Body: strings.NewReader(content), Size: int64(len(content))})
	return file, f.failure(http.MethodPut, name, "201 or 204, and then the file's length on HEAD", err)
}

func (f folder) checkCredential(ctx context.Context) (string, error) {
	stranger, err := New(f.base.String(), Options{Transport: f.options.Transport, Timeout: f.options.Timeout})
	if err != nil {
		return "", err
	}
	status, err := stranger.status(ctx, request{method: http.MethodGet, path: f.dir + keptFile})
	return quirkIf(succeeded(status), "it serves files without a credential, so make sure that only the gate can reach it"), err
}

// checkContent writes a binary file that is too large for the memory buffer, and reads it back. The file's name ends in .gz,
// because some servers label such files as encoded.
func (t *trial) checkContent(ctx context.Context) (string, error) {
	content := strings.Repeat("\x00\xff\r\n", inMemory)
	if _, err := t.store(ctx, "file.gz", content); err != nil {
		return "", err
	}

	header, err := t.expectContent(ctx, "file.gz", content)
	return quirkIf(header.Get("Content-Encoding") != "", "it labels .gz files as encoded; the gate drops the label"), err
}

func (t *trial) checkMediaType(ctx context.Context) (string, error) {
	const mediaType = "text/csv"
	if _, _, err := t.Put(ctx, t.dir, "typed", Upload{Body: strings.NewReader("x"), Size: 1, Type: mediaType}); err != nil {
		return "", t.failure(http.MethodPut, "typed", "201 or 204 for a file of the type "+mediaType, err)
	}

	header, err := t.expectContent(ctx, "typed", "x")
	lost := err == nil && !strings.HasPrefix(header.Get("Content-Type"), mediaType)
	return quirkIf(lost, "it does not keep the Content-Type of a PUT, so readers get the type that it chooses"), err
}

// checkLarge writes more than the 1 MB that nginx accepts by default.
func (f folder) checkLarge(ctx context.Context) (string, error) {
	if _, err := f.store(ctx, "large", strings.Repeat("x", 2<<20)); err != nil {
		return "it takes no file of 2 MiB; raise its limit, or set max-file-bytes to it: " + err.Error(), ctx.Err()
	}
	return "", nil
}

func (f folder) checkMove(ctx context.Context) (string, error) {
	moves, err := f.canMove(ctx)
	return quirkIf(f.dav && !moves,
		"it speaks WebDAV but has no MOVE; an upload waits at the gate until it is whole, and is then written in place"), err
}

func (f folder) checkPreconditions(ctx context.Context) (string, error) {
	r := putRequest(f.dir+"file.gz", "", strings.NewReader("x"), 1)
	r.header.Set("If-None-Match", "*")
	status, err := f.status(ctx, r)
	err = f.failure(http.MethodPut, "file.gz", "412 or 204 with If-None-Match", err)
	return quirkIf(succeeded(status), "it ignores If-None-Match on a write; the gate checks preconditions itself"), err
}

func (f folder) checkETags(ctx context.Context) (string, error) {
	var last File
	for _, content := range []string{"1", "2", "3"} { // at least two of these three quick writes fall in the same second
		file, err := f.store(ctx, "tagged", content)
		switch {
		case err != nil:
			return "", err
		case file.ETag == "":
			return "it gives no ETags, so no write can name a version in If-Match", nil
		case file.ETag == last.ETag:
			return "its ETags miss a change of equal size within a second, and so does If-Match", nil
		}
		last = file
	}
	return quirkIf(!strings.HasSuffix(last.ETag, `"`), "its ETags lack quotes, so an interrupted download starts again"), nil
}

func (f folder) checkDelete(ctx context.Context) (string, error) {
	if _, err := f.store(ctx, "folder/file", "x"); err != nil {
		return "", err
	}
	if err := f.Delete(ctx, f.dir, "tagged", nil); err != nil {
		return "", f.failure(http.MethodDelete, "tagged", "204, and then 404 on HEAD", err)
	}

	// Delete "folder" without its slash, as if it were a file, and see whether the file inside survives.
	if _, err := f.status(ctx, request{method: http.MethodDelete, path: f.dir + "folder"}); err != nil {
		return "", f.failure(http.MethodDelete, "folder", "404", err)
	}
	kind, err := f.kindOf(ctx, f.dir+"folder/file")
	return quirkIf(kind == kindAbsent, "it deletes a folder that is named like a file; the gate refuses that"), err
}

// checkEncoding fails if the server accepts a file name that needs percent-encoding, but then cannot list the file's folder.
// Rejecting the name is allowed.
func (t *trial) checkEncoding(ctx context.Context) (string, error) {
	if t.unlisted {
		return notTested, nil
	}
	if err := t.makeFolder(ctx, t.dir+"encoded/"); err != nil {
		return "", err
	}
	status, err := t.status(ctx, putRequest(t.dir+"encoded/"+encodedFile, "", strings.NewReader("x"), 1))
	if err != nil || !succeeded(status) {
		return "", err
	}

	_, err = t.list(ctx, t.dir+"encoded/")
	want := fmt.Sprintf("a listing with the percent-encoded ID %q for the file %q", url.PathEscape(encodedFile), encodedFile)
	return "", t.listingFailure("encoded/", want, err)
}

const encodedFile = "5% more.txt"

func (f folder) checkNames(ctx context.Context) (string, error) {
	var refused []string
	for _, name := range []string{encodedFile, "caf\u00e9", "cafe\u0301", ".dot", "a:b", "a?b", "a&#+;b", "dot."} {
		_, err := f.store(ctx, name, "x")
		if _, ok := errors.AsType[*grant.Error](err); ok {
			refused = append(refused, fmt.Sprintf("%+q", name))
		} else if err != nil {
			return "", err
		}
	}
	return quirkIf(len(refused) > 0, "it rejects, hides, changes or merges names such as "+strings.Join(refused, ", ")+
		"; the gate refuses them"), nil
}

func (f folder) checkCase(ctx context.Context) (string, error) {
	if _, err := f.store(ctx, "Case", "x"); err != nil {
		return "", err
	}

	listed, err := f.listedName(ctx, f.dir, "Case", f.list)
	if err != nil || listed != "Case" {
		return fmt.Sprintf(`it stores "Case" as %q, so a folder with such names cannot move here`, listed), err
	}
	kind, err := f.kindOf(ctx, f.dir+"CASE")
	return quirkIf(kind == kindFile, `it takes "CASE" for "Case", so the gate refuses a name that differs from an existing one `+
		"only in case"), err
}
