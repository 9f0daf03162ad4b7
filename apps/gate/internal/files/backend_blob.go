package files

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/accounts"
	"github.com/dcann/dcann/apps/gate/internal/damage"
	"github.com/dcann/dcann/apps/gate/internal/journal"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/gate/internal/trash"
	"github.com/dcann/dcann/apps/gate/internal/uploads"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// This file stores customers' files as blobs, in a directory or a bucket. A deleted or overwritten version stays in the trash for
// some days, and still counts against the holder's quota.

// BlobBackend is the Backend of a gate that stores the files itself. A file is a row that refers to a blob. A blob is
// immutable and has a random name (see origin.go), so no customer's file name ever reaches a disk or a bucket.
type BlobBackend struct {
	Store    rows.Store
	Blobs    storage.Blobs
	Damages  *damage.Tracker
	Trash    *trash.Bin
	Now      func() time.Time
	Limits   accounts.Limits
	Provider registry.ID
}

func etagOf(f rows.File) string { return `"` + f.Blob + `"` }

// listedTime returns the modification time that listings show: the time that the holder supplied, or else the upload time.
func listedTime(f rows.File) time.Time { return time.Unix(*cmp.Or(f.Given, &f.Modified), 0).UTC() }

// givenTime returns the modification time that a request sets for its file, or nil.
func givenTime(h http.Header) (*int64, error) {
	text := h.Get(vault.HeaderModified)
	if text == "" {
		return nil, nil
	}

	given, err := time.Parse(time.RFC3339, text)
	year := given.UTC().Year()
	if err != nil || year < 1 || year > 9999 {
		return nil, grant.Errorf(vault.Invalid, "%s is %.40q: expected a time such as 2026-03-01T12:00:00Z",
			vault.HeaderModified, text)
	}
	return new(given.Unix()), nil
}

func (s *BlobBackend) Read(w http.ResponseWriter, r *http.Request, target rows.FileLocation) error {
	if target.IsFolder() {
		return serveListing(w, r, s, target)
	}

	var f rows.File
	err := s.Store.View(r.Context(), func(t *rows.Txn) error {
		if !rows.GetCached(t, rows.PrefixFile+target.RelativeURLPath(), &f) {
			return rows.ErrNoFile
		}
		return nil
	})
	if err != nil {
		return err
	}

	err = s.ServeFile(w, r, target, f)
	why, damaged := errors.AsType[damage.Kind](err)
	switch {
	case !damaged:
		return err
	case !s.Damages.RecordDamage(r.Context(), rows.PrefixFile+target.RelativeURLPath(), f.Blob, why): // replaced or removed meanwhile
		return rows.ErrNoFile
	}
	return grant.Errorf(vault.Damaged, "the file %q is damaged at the vault: %v. Its holder can store it again, "+
		"or ask the provider for a copy from a backup", vault.ShownName(target.Name), why)
}

// ServeFile sends a file. If ServeFile returns a damage.Kind, it has written nothing to w.
func (s *BlobBackend) ServeFile(w http.ResponseWriter, r *http.Request, target rows.FileLocation, f rows.File) error {
	// Hashing a large file before each read would take too long, so rely on the damage rows from the background integrity check.
	if f.Size > damage.MaxSizeVerifiedBeforeSend {
		var m damage.DamagedFileRow
		if _, err := s.Store.Read(r.Context(), rows.PrefixDamage+rows.PrefixFile+target.RelativeURLPath(), &m); err != nil {
			return err
		}
		if m.Blob == f.Blob && m.Why == damage.WrongDigest {
			return m.Why
		}
	}

	blob, err := s.Damages.OpenBlob(r.Context(), f)
	if err != nil {
		return err
	}
	defer blob.Close()
	content, err := damage.VerifyBeforeServing(f, blob)
	if err != nil {
		return err
	}

	w.Header()["Content-Type"] = []string{f.Type}
	w.Header()["Etag"] = []string{etagOf(f)}
	if f.SHA256 != nil {
		w.Header()[vault.HeaderDigest] = []string{vault.FormatDigest(f.SHA256)}
	}
	if f.Given != nil {
		w.Header()[vault.HeaderModified] = []string{listedTime(f).Format(time.RFC3339)}
	}
	http.ServeContent(w, r, "", time.Unix(f.Modified, 0), content)
	return nil
}

// The method list scans only the rows that match the query's prefix, so its cost does not grow with the folder.
func (s *BlobBackend) list(ctx context.Context, at rows.FileLocation, q listQuery) (l vault.Listing, _ error) {
	after := q.after
	end := ""
	maxItems := cmp.Or(q.limit, rows.PageSize)

	// The scan excludes both bounds, and no name contains the byte 0xff. So for the prefix "ab", scan from "aa\xff" to
	// "ab\xff".
	if last := len(q.prefix) - 1; last >= 0 {
		after = max(after, q.prefix[:last]+string([]byte{q.prefix[last] - 1, 0xff}))
		end = q.prefix + "\xff"
	}

	err := s.Store.View(ctx, func(t *rows.Txn) error {
		anyDamaged := len(rows.Scan[rows.RawValue](t, rows.PrefixDamage+rows.PrefixFile+at.RelativeURLPath(), "", 1)) > 0
		for len(l.Items) < maxItems {
			if strings.HasSuffix(after, "/") {
				after += "\xff" // skips the contents of that subfolder
			}
			batch := storage.ScanRows[rows.File](&t.Txn, rows.PrefixFile+at.RelativeURLPath(), after, end, min(64, maxItems-len(l.Items)))
			if len(batch) == 0 {
				return nil
			}

			for _, e := range batch {
				item := vault.Item{Name: e.Key, Size: e.Value.Size, Modified: listedTime(e.Value),
					SHA256: hex.EncodeToString(e.Value.SHA256), Stored: time.Unix(e.Value.Modified, 0).UTC()}

				// Folders have no rows. A file such as "a/b" appears in the listing as the subfolder "a/".
				if folder, _, nested := strings.Cut(e.Key, "/"); nested {
					item = vault.Item{Name: folder + "/"}
				} else if m := (damage.DamagedFileRow{}); anyDamaged && t.Get(rows.PrefixDamage+rows.PrefixFile+at.RelativeURLPath()+e.Key, &m) {
					item.Damaged = m.Blob == e.Value.Blob
				}

				if item.Name != after && q.matches(item.Name) {
					l.Items = append(l.Items, item)
				}
				after = item.Name
			}
		}
		l.Next = l.Items[maxItems-1].Name
		return nil
	})
	return l, err
}

func (*BlobBackend) hasExactName(context.Context, rows.FileLocation) (bool, error) { return true, nil }

func (s *BlobBackend) Write(w http.ResponseWriter, r *http.Request, target rows.FileLocation, body *uploads.Upload) error {
	status := http.StatusNoContent
	check := func(old *rows.File) error {
		status = http.StatusNoContent
		if old == nil {
			status = http.StatusCreated
		}
		return preconditions(r.Header, old)
	}

	if body == nil {
		if err := s.delete(r.Context(), target, check); err != nil {
			return err
		}
		w.WriteHeader(status)
		return nil
	}

	given, err := givenTime(r.Header)
	if err != nil {
		return err
	}
	f, err := s.put(r.Context(), target, body, given, check, nil)
	if err != nil {
		return err
	}
	w.Header().Set("Etag", etagOf(f))
	w.WriteHeader(status)
	return nil
}

// The function preconditions evaluates the conditions of a write according to RFC 9110, section 13. The old file is nil if there
// is none.
func preconditions(h http.Header, old *rows.File) error {
	if changedSinceRead(h, old) {
		return grant.Errorf(vault.Precondition, "the file has changed or is gone: read it again")
	}
	if old != nil && listsTag(h, "If-None-Match", "*", etagOf(*old), "W/"+etagOf(*old)) {
		return grant.Errorf(vault.Precondition, "the file exists")
	}
	return nil
}

// changedSinceRead reports whether the If-Match condition fails. If that header is absent, it checks If-Unmodified-Since instead.
func changedSinceRead(h http.Header, old *rows.File) bool {
	if h.Get("If-Match") != "" {
		return old == nil || !listsTag(h, "If-Match", "*", etagOf(*old))
	}
	since, err := http.ParseTime(h.Get("If-Unmodified-Since"))
	return err == nil && old != nil && old.Modified > since.Unix()
}

// proxySuffix matches what a compressing proxy, such as Apache, appends to an ETag.
var proxySuffix = regexp.MustCompile(`-(gzip|br|deflate|zstd)"$`)

// listsTag reports whether the named header, a comma-separated list of ETags, contains one of the given tags. It also accepts
// ETags that lack quotes or have a proxy's suffix. Some upstreams and proxies send such ETags, and clients echo them.
func listsTag(h http.Header, name string, tags ...string) bool {
	for tag := range strings.SplitSeq(strings.Join(h.Values(name), ","), ",") {
		tag = strings.TrimSpace(tag)
		if tag == "" { // skip an empty tag, because its quoted form would match a file that has no ETag
			continue
		}
		for _, spelling := range []string{tag, `"` + tag + `"`, proxySuffix.ReplaceAllString(tag, `"`)} {
			if slices.Contains(tags, spelling) {
				return true
			}
		}
	}
	return false
}

func (s *BlobBackend) add(ctx context.Context, at rows.FileLocation, body *uploads.Upload, done *completion) error {
	isNew := func(old *rows.File) error { return preconditions(http.Header{"If-None-Match": {"*"}}, old) }
	_, err := s.put(ctx, at, body, nil, isNew, done)
	return err
}

// The method put stores the blob, and then the row that refers to it. Until the row exists the blob is scheduled for deletion, so
// a crash leaves nothing behind.
//
// The argument "given" is the modification time that the holder set, or nil. The argument "check" tests the write's
// preconditions. The argument "done" holds the callbacks that finish the upload, and may be nil.
func (s *BlobBackend) put(ctx context.Context, at rows.FileLocation, body *uploads.Upload, given *int64, check func(old *rows.File) error,
	done *completion) (rows.File, error) {
	f := rows.File{Type: body.MediaType, Size: max(body.DeclaredSize, 0), Given: given}
	began := s.Now()

	// Before the upload: validate the request, name the blob, and limit the body to the space left in the quota.
	var cleanupJob string
	var errOverQuota error
	err := s.Store.Update(ctx, at.Holder, func(t *rows.Txn) error {
		room, err := s.admit(t, at, f, check)
		if err != nil {
			return err
		}
		f.Blob = StorageOwnerFor(t, s.Provider, at.Holder).NewBlobName()
		cleanupJob = t.ScheduleJob(began.Add(24*time.Hour), rows.JobDeleteBlob, f.Blob)
		errOverQuota = grant.Errorf(vault.Quota, "the file is larger than the %d bytes left in the passport's quota", room)
		return body.LimitSize(room, errOverQuota)
	})
	if err != nil {
		return f, err
	}

	if err := s.Blobs.Put(ctx, f.Blob, body); err != nil {
		if body.PreferReadError(err) == errOverQuota {
			s.explainFull(ctx, at, body)
		}
		return f, err
	}

	if done != nil {
		done.prepare()
	}

	// After the upload: check again, because other requests may have changed the file or the quota, and write the row.
	f.Size = body.BytesReceived()
	f.Modified = s.Now().Unix()
	f.SHA256 = body.SHA256()
	err = s.Store.Update(ctx, at.Holder, func(t *rows.Txn) error {
		// The cleanup job deletes an unfinished upload's blob after a day, so reject an upload well before that can happen.
		if s.Now().Sub(began) > 12*time.Hour {
			return grant.Errorf(vault.Invalid, "the upload took more than twelve hours, and was not stored: send it again")
		}
		if _, err := s.admit(t, at, f, check); err != nil {
			return err
		}

		t.Delete(cleanupJob)
		s.Trash.ReplaceFile(t, at, &f, rows.Usage{Files: 1, Bytes: f.Size})
		if done != nil {
			return done.commit(t)
		}
		return nil
	})

	// If the write was rejected, no row refers to the blob, so delete it now. After any other error the row may have been
	// committed, so leave the blob to the cleanup job.
	if _, refused := errors.AsType[*grant.Error](err); refused {
		_ = s.Blobs.Delete(ctx, f.Blob)
	}
	return f, err
}

// explainFull improves the error for an upload of unknown size that has exceeded the quota. If the trash takes up the space, the
// new error says when a purge will free it. That estimate assumes that the upload needs all the space that live files leave.
func (s *BlobBackend) explainFull(ctx context.Context, at rows.FileLocation, body *uploads.Upload) {
	err := s.Store.View(ctx, func(t *rows.Txn) error {
		a, q := s.quotaFor(t, at)
		return q.CheckRoomFor(t, a, rows.Usage{Bytes: q.Bytes - a.Live.Bytes})
	})
	if errors.Is(err, vault.Quota) {
		body.FailFurtherReads(err)
	}
}

// quotaFor returns the holder's account and quota. The account's usage excludes the file that is currently at the target.
func (s *BlobBackend) quotaFor(t *rows.Txn, at rows.FileLocation) (rows.Account, accounts.Quota) {
	a := t.Account(at.Holder)
	if old := t.File(at); old != nil {
		a.Live.AddOrSubtract(-1, rows.Usage{Files: 1, Bytes: old.Size})
	}
	return a, accounts.QuotaOf(t, s.Limits, at.Holder, s.Now())
}

// The method admit checks that f may be stored at the target. It returns the largest size that the quota allows.
func (s *BlobBackend) admit(t *rows.Txn, at rows.FileLocation, f rows.File, check func(old *rows.File) error) (room int64, _ error) {
	if err := t.CheckWritable(at); err != nil {
		return 0, err
	}
	if err := check(t.File(at)); err != nil {
		return 0, err
	}
	if err := t.CheckNameConflict(at); err != nil {
		return 0, err
	}

	a, q := s.quotaFor(t, at)

	// Live files may use up to the quota, and live files plus trash (Held) up to twice the quota.
	room = max(0, min(q.Bytes-a.Live.Bytes, 2*q.Bytes-a.Held.Bytes))
	return room, q.CheckRoomFor(t, a, rows.Usage{Files: 1, Bytes: f.Size})
}

func (s *BlobBackend) delete(ctx context.Context, at rows.FileLocation, check func(old *rows.File) error) error {
	return s.Store.Update(ctx, at.Holder, func(t *rows.Txn) error {
		old := t.File(at)
		if old == nil {
			return rows.ErrNoFile
		}
		if err := t.CheckWritable(at); err != nil {
			return err
		}
		if err := check(old); err != nil {
			return err
		}

		s.Trash.ReplaceFile(t, at, nil, rows.Usage{}) // no new version, and no added usage
		return nil
	})
}

func (s *BlobBackend) remove(ctx context.Context, at rows.FileLocation) error {
	return s.Store.Update(ctx, at.Holder, func(t *rows.Txn) error {
		// Move the live version to the trash, and then drop all of the file's versions from the trash.
		if t.File(at) != nil {
			s.Trash.ReplaceFile(t, at, nil, rows.Usage{})
		}

		prefix := rows.PrefixTrash + string(at.Holder) + "/"
		found := false
		for _, e := range rows.Scan[rows.TrashItem](t, prefix, "", rows.NoRowLimit) {
			if e.Value.Path == at.Path && e.Value.Name == at.Name {
				t.Delete(prefix + e.Key)
				s.Trash.ReleaseFileStorage(t, at.Holder, e.Value.File)
				found = true
			}
		}

		var p rows.Folder
		if !found || !t.Get(rows.PrefixStrandFolder+at.Path, &p) {
			return rows.ErrNoFile
		}
		// The removal is journalled, so that a restore repeats it.
		journal.QueueEntryWithNextCounter(t, at.Holder, s.Now(), journal.NewEntry(p, journal.EntryRemove, at.Name))
		return nil
	})
}

// ClearFolder does nothing: the files are kept until the folder is purged from the trash.
func (*BlobBackend) ClearFolder(context.Context, rows.Folder) error { return nil }

func (s *BlobBackend) isEmpty(_ context.Context, p rows.Folder) (bool, error) {
	return p.Usage.Files == 0, nil
}
