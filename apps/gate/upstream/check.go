package upstream

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

	"github.com/dcann/dcann/registry/grant"
)

// This file implements "dcann gate check", which tests an upstream, the storage server behind a gate, for quirks that the
// gate must work around. Each check method returns a description of the quirk (a habit), or "" if the server does not have
// it. The checks run in order in one temporary folder, and later ones use the files of earlier ones.

// Finding is the result of one test of an upstream. Habit and Err are both zero if the upstream behaves as it should.
type Finding struct {
	Test  string
	Habit string // a quirk of the upstream, and what it means for the gate's customers
	Err   error  // the gate cannot work with this upstream
}

// Check tests the upstream in a scratch folder below its root, and then removes that folder. It stops at the first Finding
// with an error.
func (v *Vault) Check(ctx context.Context) (findings []Finding) {
	if err := v.Ping(ctx); err != nil {
		return []Finding{{Test: "root", Err: err}}
	}

	const create = true
	f, err := v.open(ctx, scratchName()+"/", create)
	findings = append(findings, Finding{Test: "root", Err: err})
	if err != nil {
		v.cleanUp(ctx, f.dir)
		return findings
	}

	tests := []struct {
		name string
		run  func(context.Context) (habit string, _ error)
	}{
		{"write and read", f.checkContent},
		{"listing", f.checkListing},
		{"large files", f.checkLarge},
		{"length", f.checkLength},
		{"overwriting", f.checkMove},
		{"preconditions", f.checkPreconditions},
		{"ETags", f.checkETags},
		{"deleting", f.checkDelete},
		{"names", f.checkNames},
	}
	for _, t := range tests {
		habit, err := t.run(ctx)
		findings = append(findings, Finding{Test: t.name, Habit: habit, Err: err})
		if err != nil {
			v.cleanUp(ctx, f.dir)
			return findings
		}
	}

	last := Finding{Test: "removing a folder"}
	if err := v.remove(ctx, f.dir); err != nil {
		last.Err = fmt.Errorf("the test folder %s could not be deleted: %w", f.dir, err)
	}
	return append(findings, last)
}

func habitIf(has bool, habit string) string {
	if has {
		return habit
	}
	return ""
}

func (f folder) store(ctx context.Context, name, content string) (File, error) {
	file, _, err := f.Put(ctx, f.dir, name, Upload{Body: strings.NewReader(content), Size: int64(len(content))})
	return file, err
}

// checkContent writes a binary file that is too large for the memory buffer, and reads it back. Its name ends in .gz,
// because some servers label such files as encoded.
func (f folder) checkContent(ctx context.Context) (string, error) {
	content := bytes.Repeat([]byte("\x00\xff\r\n"), inMemory)
	if _, err := f.store(ctx, "file.gz", string(content)); err != nil {
		return "", err
	}

	resp, err := f.send(ctx, request{method: http.MethodGet, path: f.dir + "file.gz"})
	if err != nil {
		return "", err
	}
	defer discard(resp)

	back, err := io.ReadAll(io.LimitReader(resp.Body, int64(len(content))+1))
	if err != nil || !bytes.Equal(back, content) {
		return "", errors.Join(errors.New("the test file was read back with different content"), err)
	}
	return habitIf(resp.Header.Get("Content-Encoding") != "", "it labels .gz files as encoded; the gate drops the label"), nil
}

func (f folder) checkListing(ctx context.Context) (string, error) {
	items, err := f.ListAll(ctx, f.dir)
	switch {
	case errors.Is(err, errors.ErrUnsupported):
		return "it lists no folders, so holders can neither list nor move their files", nil
	case err == nil && (len(items) != 1 || items[0].Name != "file.gz"):
		return "", errors.New("the listing of the test folder does not show exactly its one file")
	}
	return "", err
}

// checkLarge writes more than the 1 MB that nginx accepts by default.
func (f folder) checkLarge(ctx context.Context) (string, error) {
	if _, err := f.store(ctx, "large", strings.Repeat("x", 2<<20)); err != nil {
		return "it takes no file of 2 MiB; raise its limit, or set max-file-bytes to it: " + err.Error(), ctx.Err()
	}
	return "", nil
}

// checkLength sends a body without a Content-Length.
func (f folder) checkLength(ctx context.Context) (string, error) {
	status, err := f.status(ctx, putRequest(f.dir+"chunked", "", strings.NewReader(strings.Repeat("x", inMemory)), -1))
	if ctx.Err() != nil {
		return "", ctx.Err()
	}
	if err != nil || !succeeded(status) {
		return "it refuses a body without a length; the gate always sends one", nil
	}

	file, err := f.stat(ctx, f.dir+"chunked")
	return habitIf(err == nil && file.Size != inMemory, "it loses a body without a length; the gate always sends one"), err
}

func (f folder) checkMove(ctx context.Context) (string, error) {
	moves, err := f.canMove(ctx)
	return habitIf(!moves, "it has no MOVE; an upload waits at the gate until it is whole, and is then written in place"), err
}

func (f folder) checkPreconditions(ctx context.Context) (string, error) {
	r := putRequest(f.dir+"file.gz", "", strings.NewReader("x"), 1)
	r.header.Set("If-None-Match", "*")
	status, err := f.status(ctx, r)
	return habitIf(succeeded(status), "it ignores If-None-Match on a write; the gate checks preconditions itself"), err
}

func (f folder) checkETags(ctx context.Context) (string, error) {
	var last File
	for _, content := range []string{"1", "2", "3"} { // of three quick writes, two fall in the same second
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
	return "", nil
}

func (f folder) checkDelete(ctx context.Context) (string, error) {
	if _, err := f.store(ctx, "folder/file", "x"); err != nil {
		return "", err
	}
	if err := f.Delete(ctx, f.dir, "tagged", nil); err != nil {
		return "", err
	}

	// Delete "folder" without its slash, as if it were a file, and see whether the file inside survives.
	if _, err := f.status(ctx, request{method: http.MethodDelete, path: f.dir + "folder"}); err != nil {
		return "", err
	}
	kind, err := f.kindOf(ctx, f.dir+"folder/file")
	return habitIf(kind == kindAbsent, "it deletes a folder that is named like a file; the gate refuses that"), err
}

func (f folder) checkNames(ctx context.Context) (string, error) {
	var refused []string
	for _, name := range []string{"case", "CASE", "caf\u00e9", "cafe\u0301", ".dot", "a:b", "a?b", "a&#+;b", "dot."} {
		_, err := f.store(ctx, name, "x")
		if _, ok := errors.AsType[*grant.Error](err); ok {
			refused = append(refused, fmt.Sprintf("%+q", name))
		} else if err != nil {
			return "", fmt.Errorf("the test of the file name %+q failed: %w", name, err)
		}
	}
	return habitIf(len(refused) > 0, "it hides, changes or merges names such as "+strings.Join(refused, ", ")+
		"; the gate refuses them"), nil
}
