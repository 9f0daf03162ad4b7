package gate

import (
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"path"
	"slices"
	"strings"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/resolver/gate/storage"
)

// This file finds stored data that the gate's store has forgotten. The store's rows refer to blobs (the contents of files),
// or to places (customers' folders) at an upstream, a storage server behind the gate. The names of both contain hashes that
// identify the customer: see nameOrigin.

// Orphan is a blob, or a place's folder at an upstream, that no row refers to. If a restore or a failover takes the store
// back in time, the files stored since then become orphans. So an orphan may be somebody's only copy.
type Orphan struct {
	Name string `json:"name"` // of the blob, or the path of the folder

	// Traceable is true if a gate of this provider encoded the customer in the name. Erasing that customer then removes the
	// orphan.
	Traceable bool `json:"traceable"`
}

// orphanSet finds orphans, and deletes those of an erased customer.
type orphanSet struct {
	store    store
	blobs    storage.Blobs // nil with an upstream
	upstream upstreamFolders
	provider registry.ID
}

// list calls fn for every blob, or every place's folder at the upstream. The error is errors.ErrUnsupported if the store
// cannot list them.
func (o *orphanSet) list(ctx context.Context, fn func(name string)) error {
	if lister, ok := o.blobs.(storage.Lister); ok {
		return lister.List(ctx, func(name string) error { fn(name); return nil })
	} else if o.blobs != nil {
		return fmt.Errorf("%w: the file store does not support listing", errors.ErrUnsupported)
	}

	if err := o.upstream.verify(ctx); err != nil {
		return err
	}
	items, err := o.upstream.vault.List(ctx, placePrefix)
	if err != nil {
		// The gate may have permissions only inside its customers' folders. It then cannot see their parent, or list it.
		if visible, failure := o.upstream.vault.HasFolder(ctx, placePrefix); !visible && failure == nil {
			return fmt.Errorf("%w: %w", errors.ErrUnsupported, err)
		}
	}

	for _, item := range items {
		if name, folder := strings.CutSuffix(item.Name, "/"); folder && storage.CheckName(name) == nil {
			fn(placePrefix + "/" + name)
		}
	}
	return wrapUpstreamError(err)
}

// referenced returns a function that reports whether any row refers to a blob or folder. To save memory it keeps only
// a 64-bit hash per row. A collision merely hides an orphan.
func (o *orphanSet) referenced(ctx context.Context) (func(name string) bool, error) {
	var hashes []uint64
	seed := maphash.MakeSeed()
	add := func(key string, value []byte) bool {
		name := path.Base(key) // a job's subject, such as the blob of a running upload
		if v, ok := decodeVersion(key, value); ok {
			name = v.File.Blob
		} else if rest, ok := strings.CutPrefix(key, prefixPlace+placePrefix+"/"); ok {
			name, _, _ = strings.Cut(rest, "/")
		}
		hashes = append(hashes, maphash.String(seed, name))
		return true
	}

	// Use one snapshot. A blob's name moves from a job's row to a file's row to the trash, so separate scans could miss it.
	err := o.store.Snapshot(ctx, func(r storage.Reader) error {
		var errs []error
		for _, prefix := range []string{prefixJob, prefixFile, prefixPlace, prefixTrash} {
			errs = append(errs, r.Scan(prefix, "", add))
		}
		return errors.Join(errs...)
	})

	slices.Sort(hashes)
	return func(name string) bool {
		_, found := slices.BinarySearch(hashes, maphash.String(seed, path.Base(name)))
		return found
	}, err
}

// find returns the orphans among the names for which include returns true, sorted. It reads the rows after the listing: a
// row is written before its blob or folder, so a new upload is never mistaken for an orphan.
func (o *orphanSet) find(ctx context.Context, include func(name string) bool) (found []Orphan, _ error) {
	var names []string
	err := o.list(ctx, func(name string) {
		if include(path.Base(name)) {
			names = append(names, name)
		}
	})
	if err != nil || len(names) == 0 {
		return nil, err
	}

	referenced, err := o.referenced(ctx)
	if err != nil {
		return nil, err
	}

	slices.Sort(names)
	for _, name := range slices.DeleteFunc(names, referenced) {
		found = append(found, Orphan{name, nameOrigin{provider: o.provider}.matches(path.Base(name))})
	}
	return found, nil
}

// of returns the orphans of a passport, or all orphans if passport is empty.
func (o *orphanSet) of(ctx context.Context, passport registry.ID) ([]Orphan, error) {
	if passport != "" {
		return o.find(ctx, nameOrigin{provider: o.provider, customer: Alias(passport)}.matches)
	}

	// Filter during the listing, to save memory. find checks the remaining names against the rows again.
	referenced, err := o.referenced(ctx)
	if err != nil {
		return nil, err
	}
	return o.find(ctx, func(name string) bool { return !referenced(name) })
}

// erase deletes the orphans of a customer, and reports whether there were any. subject is the hash of the passport.
//
// If the erase is being repeated from the gate's journal (a replay), the customer may have joined again since. subject then
// continues with a space and the hash of the erased period, so that newer orphans stay.
func (o *orphanSet) erase(ctx context.Context, subject string) (had bool, _ error) {
	customer, period, replayed := strings.Cut(subject, " ")
	if customer == "" || replayed && o.blobs == nil { // a replay never contacts an upstream
		return false, nil
	}

	orphans, err := o.find(ctx, nameOrigin{o.provider, customer, period}.matches)
	if errors.Is(err, errors.ErrUnsupported) {
		return false, nil
	}

	for i := 0; i < len(orphans) && err == nil; i++ {
		if o.blobs != nil {
			err = o.blobs.Delete(ctx, orphans[i].Name)
		} else {
			err = wrapUpstreamError(o.upstream.vault.RemoveAll(ctx, orphans[i].Name))
		}
	}
	return len(orphans) > 0, err
}
