package upstream

import (
	"context"
	"strings"
	"sync"
)

// This file checks that a file or a folder exists under exactly the given name.

// HasEntryWithExactName reports whether the folder dir has an entry with exactly this name. A name that ends in a slash means a
// subfolder, and any other name means a file. A plain request for the name is not enough, because some servers ignore case or add
// an extension.
func (v *Client) HasEntryWithExactName(ctx context.Context, dir, name string) (bool, error) {
	return v.NewExistenceCache().has(ctx, dir, name)
}

// ExistenceCache looks up many names, and checks or lists each shared parent folder only once. It caches errors too, and does not
// see later changes, so use it for one batch with one context. It is safe for concurrent use.
type ExistenceCache struct {
	vault    *Client
	opened   memo[folder]
	exists   memo[bool]
	listings memo[[]Item]
}

func (v *Client) NewExistenceCache() *ExistenceCache { return &ExistenceCache{vault: v} }

// Has is like Client.HasEntryWithExactName, but takes a path relative to the root.
func (x *ExistenceCache) Has(ctx context.Context, path string) (bool, error) {
	found, err := x.has(ctx, "", path)
	if found || err != nil {
		return found, err
	}
	return false, x.vault.Ping(ctx) // the root folder may have disappeared since it was cached
}

func (x *ExistenceCache) has(ctx context.Context, dir, name string) (bool, error) {
	if err := CheckPath(dir + name); err != nil {
		return false, err
	}
	const create = false
	f, err := x.opened.get(dir, func() (folder, error) { return x.vault.open(ctx, dir, create) })
	if err != nil {
		return false, err
	}

	for part := range strings.SplitAfterSeq(name, "/") {
		if part == "" {
			break
		}
		found, err := x.exists.get(dir+part, func() (bool, error) { return x.hasChild(ctx, f, dir, part) })
		if err != nil || !found {
			return false, err
		}
		dir += part
	}
	return true, nil
}

// hasChild looks up one segment of a path.
func (x *ExistenceCache) hasChild(ctx context.Context, f folder, dir, name string) (bool, error) {
	bare := strings.TrimSuffix(name, "/")
	kind, err := f.kindOf(ctx, dir+bare)
	if err != nil || kind == kindAbsent || (kind == kindFolder) != isFolder(name) {
		return false, err
	}

	actual, err := f.listedName(ctx, dir, bare, x.list)
	return actual == bare, err
}

func (x *ExistenceCache) list(ctx context.Context, dir string) ([]Item, error) {
	return x.listings.get(dir, func() ([]Item, error) { return x.vault.list(ctx, dir) })
}

// A memo computes the result for each key once. Concurrent callers wait for the first caller's result.
type memo[T any] struct{ results sync.Map }

func (m *memo[T]) get(key string, compute func() (T, error)) (T, error) {
	result, _ := m.results.LoadOrStore(key, sync.OnceValues(compute))
	return result.(func() (T, error))()
}
