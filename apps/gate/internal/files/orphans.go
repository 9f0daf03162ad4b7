package files

import (
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/dcann/dcann/apps/gate/internal/damage"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/registry"
)

// This file finds stored data that no row refers to. Rows refer to blobs (the contents of files), or to customers' folders at an
// upstream. The name of a blob or folder contains hashes that identify the customer: see StorageOwner.

// Orphan is a blob, or a customer's folder at an upstream, that no row refers to. If a restore or a failover rolls the store
// back, the files whose rows are lost become orphans. An orphan may therefore be a customer's only copy of a file.
type Orphan struct {
	Name string `json:"name"` // the blob's name, or the folder's path

	// Traceable is true if the orphan can be attributed to a customer, either by the StorageOwner in its name or by a folder
	// claim in the revocation journal. Erasing that customer then removes the orphan.
	Traceable bool `json:"traceable"`
}

// OrphanFinder finds stored blobs and upstream folders that no row refers to.
type OrphanFinder struct {
	Store    rows.Store
	Blobs    storage.Blobs // nil with an upstream
	Upstream UpstreamFolders
	Provider registry.ID
}

// EachBlobOrFolder calls fn for every blob, or for every customer's folder at the upstream, orphaned or not. It returns errors.ErrUnsupported
// if the upstream cannot list the folders. A non-empty position resumes an earlier listing, as in storage.Blobs.
func (o *OrphanFinder) EachBlobOrFolder(ctx context.Context, position string, fn func(name, position string) error) error {
	if o.Blobs != nil {
		return o.Blobs.ListFrom(ctx, position, fn)
	}

	if err := o.Upstream.verify(ctx); err != nil {
		return err
	}
	items, err := o.Upstream.Vault.List(ctx, rows.GeneratedPathPrefix)
	if err != nil {
		// The gate may have permissions only inside its customers' folders, in which case it can neither see nor list the parent
		// folder.
		if visible, failure := o.Upstream.Vault.HasFolder(ctx, rows.GeneratedPathPrefix); !visible && failure == nil {
			return fmt.Errorf("%w: %w", errors.ErrUnsupported, err)
		}
	}

	for _, item := range items {
		if name, folder := strings.CutSuffix(item.Name, "/"); folder && storage.CheckBlobName(name) == nil {
			if err := fn(rows.GeneratedPathPrefix+"/"+name, ""); err != nil {
				return err
			}
		}
	}
	return wrapUpstreamError(err)
}

// eachReference calls fn with the name of every blob or folder that a row refers to.
func (o *OrphanFinder) eachReference(ctx context.Context, fn func(name string)) error {
	add := func(key string, value []byte) bool {
		name := path.Base(key) // a job's key ends in its subject, such as the blob of a running upload
		if v, ok := damage.DecodeFileVersion(key, value); ok {
			name = v.File.Blob
		} else if rest, ok := strings.CutPrefix(key, rows.PrefixStrandFolder+rows.GeneratedPathPrefix+"/"); ok {
			name, _, _ = strings.Cut(rest, "/")
		} else if strings.HasPrefix(key, rows.PrefixLeftovers) {
			var cause rows.LeftoverFilesReason
			if rows.DecodeRow(key, value, &cause) == nil && cause == rows.FailedDeletion {
				return true // treat the folder as an orphan, so that its deletion is retried
			}
		}
		fn(name)
		return true
	}

	// Use one snapshot. Over its life, a blob is named by a job, then by a file's row, then by a trash row. Separate scans could
	// miss a blob that moves between them.
	return o.Store.Rows.Snapshot(ctx, func(r storage.Reader) error {
		var errs []error
		for _, prefix := range []string{rows.PrefixJob, rows.PrefixFile, rows.PrefixStrandFolder, rows.PrefixTrash, rows.PrefixLeftovers} {
			errs = append(errs, r.Scan(prefix, "", add))
		}
		return errors.Join(errs...)
	})
}

// referenced returns a function that reports whether any row refers to a blob or folder. To save memory, it keeps only a 64-bit
// hash of each name. A hash collision is harmless: it only makes an orphan look referenced.
func (o *OrphanFinder) referenced(ctx context.Context) (func(name string) bool, error) {
	var hashes []uint64
	seed := maphash.MakeSeed()
	err := o.eachReference(ctx, func(name string) { hashes = append(hashes, maphash.String(seed, name)) })

	slices.Sort(hashes)
	return func(name string) bool {
		_, found := slices.BinarySearch(hashes, maphash.String(seed, path.Base(name)))
		return found
	}, err
}

// FindMatching returns the orphans whose names the "include" callback accepts.
func (o *OrphanFinder) FindMatching(ctx context.Context, include func(name string) bool) ([]Orphan, error) {
	var names []string
	err := o.EachBlobOrFolder(ctx, "", func(name, _ string) error {
		if include(path.Base(name)) {
			names = append(names, name)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return o.FindAmong(ctx, names)
}

// FindAmong returns the orphans among the given names, sorted. The names must come from a listing made before the call. An
// upload's row is written before its blob or folder, so a new upload in such a listing is never mistaken for an orphan.
func (o *OrphanFinder) FindAmong(ctx context.Context, blobOrFolderNames []string) (orphans []Orphan, _ error) {
	if len(blobOrFolderNames) == 0 {
		return nil, nil
	}

	unreferenced := map[string]string{}
	for _, name := range blobOrFolderNames {
		unreferenced[path.Base(name)] = name
	}
	if err := o.eachReference(ctx, func(name string) { delete(unreferenced, name) }); err != nil {
		return nil, err
	}

	for _, name := range slices.Sorted(maps.Values(unreferenced)) {
		orphans = append(orphans, Orphan{name, StorageOwner{Provider: o.Provider}.OwnsBlob(path.Base(name))})
	}
	return orphans, nil
}

// FindByPassport returns the orphans of a passport, or all orphans if passport is empty.
func (o *OrphanFinder) FindByPassport(ctx context.Context, passport registry.ID) ([]Orphan, error) {
	if passport != "" {
		return o.ofPassport(ctx, passport)
	}

	// Filter during the listing, to save memory. FindMatching checks the remaining names against the rows again.
	referenced, err := o.referenced(ctx)
	if err != nil {
		return nil, err
	}
	return o.FindMatching(ctx, func(name string) bool { return !referenced(name) })
}

// ofPassport returns the orphans whose names match the passport's StorageOwner, plus any unused folders reserved for that passport.
func (o *OrphanFinder) ofPassport(ctx context.Context, passport registry.ID) ([]Orphan, error) {
	found, err := o.FindMatching(ctx, StorageOwner{Provider: o.Provider, Customer: rows.PassportAlias(passport)}.OwnsBlob)
	if err != nil {
		return nil, err
	}
	folders, err := o.Upstream.ReservedFolders(ctx, passport)
	if err != nil {
		return nil, err
	}

	err = o.Store.View(ctx, func(t *rows.Txn) error {
		for _, folder := range folders {
			if orphan := (Orphan{Name: folder, Traceable: true}); !t.IsUpstreamFolderInUse(folder) && !slices.Contains(found, orphan) {
				found = append(found, orphan)
			}
		}
		return nil
	})
	return found, err
}

// SmallStoreThreshold is the number of rows, and of blobs, below which a full scan takes no noticeable time.
const SmallStoreThreshold = 2 * rows.PageSize

// IsStoreSmall reports whether the store and the file storage both have fewer than SmallStoreThreshold entries.
func (o *OrphanFinder) IsStoreSmall(ctx context.Context) (bool, error) {
	count := 0
	next := func() error {
		count++
		if count == SmallStoreThreshold {
			return rows.ErrStopIteration
		}
		return nil
	}

	err := rows.ForEachRow(ctx, o.Store, "", func(string, rows.RawValue) error { return next() })
	if o.Blobs != nil && err == nil {
		count = 0
		err = o.Blobs.ListFrom(ctx, "", func(string, string) error { return next() })
	}
	return err == nil, rows.IgnoreStopIteration(err)
}
