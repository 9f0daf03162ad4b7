package files

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/registry/vault"
)

// This file finds files regardless of the Unicode normalisation of their names. A letter such as "é" has two encodings:
// keyboards produce NFC (one code point), and macOS file names are NFD ("e" and an accent). Files are stored under the name
// that the client sent, so a lookup tries both forms.

// FindStoredUnicodeSpelling returns the target with its name spelled as it is stored. An exact match wins, so a folder that
// contains both forms can serve both.
//
// If there is no such file, the result is the name under which to create it. In that name, the segments for existing folders keep
// their stored form. The other segments stay as the client sent them, but a segment that mixes both forms is converted to NFC.
func FindStoredUnicodeSpelling(ctx context.Context, backend Backend, target rows.FileLocation) (rows.FileLocation, error) {
	// The name has only one Unicode form, as every ASCII name does.
	if norm.NFD.IsNormalString(target.Name) && norm.NFC.IsNormalString(target.Name) {
		return target, nil
	}
	if found, err := backend.has(ctx, target); found || err != nil {
		return target, err
	}

	name, _, err := resolveBelow(ctx, backend, rows.FileLocation{Holder: target.Holder, Path: target.Path, Name: ""}, target.Name)
	if vault.CheckName(strings.TrimSuffix(name, "/")) == nil { // the other form may be too long
		target.Name = name
	}
	return target, err
}

// resolveBelow resolves a relative path inside an existing folder, one segment at a time. It returns the full name, and whether
// that file or folder exists.
func resolveBelow(ctx context.Context, backend Backend, folder rows.FileLocation, rest string) (name string, found bool, _ error) {
	if rest == "" {
		return folder.Name, true, nil
	}

	first := strings.SplitAfterN(rest, "/", 2)[0]
	forms := []string{first, norm.NFC.String(first), norm.NFD.String(first)}
	for i, form := range forms {
		at := rows.FileLocation{Holder: folder.Holder, Path: folder.Path, Name: folder.Name + form}
		alreadyTried := slices.Index(forms, form) < i
		if alreadyTried || vault.CheckName(strings.TrimSuffix(at.Name, "/")) != nil {
			continue
		}

		exists, err := backend.has(ctx, at)
		if err != nil {
			return "", false, err
		}
		if !exists {
			continue
		}

		below, found, err := resolveBelow(ctx, backend, at, rest[len(first):])
		if found || err != nil {
			return below, found, err
		}
		if name == "" { // if the file does not exist, create it under the first spelling of the folder that exists
			name = below
		}
	}

	if name == "" {
		name = folder.Name + normalizeMixed(rest)
	}
	return name, false, nil
}

// normalizeMixed converts each path segment to NFC, unless the segment is entirely in NFD. Afterwards no segment mixes the two
// forms, so resolveBelow can find each segment whichever form a client sends.
func normalizeMixed(name string) string {
	parts := strings.Split(name, "/")
	for i, part := range parts {
		if !norm.NFD.IsNormalString(part) {
			parts[i] = norm.NFC.String(part)
		}
	}
	return strings.Join(parts, "/")
}

func (s *BlobBackend) has(ctx context.Context, at rows.FileLocation) (bool, error) {
	if at.IsFolder() {
		return s.Store.HasRows(ctx, rows.PrefixFile+at.RelativeURLPath())
	}
	return s.Store.Read(ctx, rows.PrefixFile+at.RelativeURLPath(), new(rows.RawValue))
}

func (p UpstreamBackend) has(ctx context.Context, at rows.FileLocation) (bool, error) {
	if at.IsFolder() {
		items, err := p.listAll(ctx, at)
		if errors.Is(err, errors.ErrUnsupported) { // without listings, only the exact name that the client sent can be found
			return false, nil
		}
		return len(items) > 0, err
	}

	r, err := http.NewRequestWithContext(ctx, http.MethodHead, "/", nil)
	if err != nil {
		return false, err
	}
	w := &statusRecorder{header: http.Header{}}
	err = p.forward(w, r, at)
	return w.status/100 == 2, err
}

// statusRecorder is an http.ResponseWriter that keeps only the status.
type statusRecorder struct {
	header http.Header
	status int
}

func (s *statusRecorder) Header() http.Header         { return s.header }
func (s *statusRecorder) WriteHeader(status int)      { s.status = status }
func (s *statusRecorder) Write(b []byte) (int, error) { return len(b), nil }
