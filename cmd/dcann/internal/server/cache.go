package server

import "github.com/dcann/dcann/resolver"

// cachedRecords is how many proved records a server keeps.
const cachedRecords = 2000

// cache keeps only evidence on disk. Proved records there would list the passports that use the server.
type cache struct{ memory, disk resolver.Cache }

func newCache(disk resolver.Cache) cache { return cache{resolver.NewMemory(cachedRecords), disk} }

func (c cache) of(s resolver.Shelf) resolver.Cache {
	if s == resolver.Evidence {
		return c.disk
	}
	return c.memory
}

func (c cache) Get(s resolver.Shelf, k resolver.Key) ([]byte, error) { return c.of(s).Get(s, k) }

func (c cache) Update(s resolver.Shelf, k resolver.Key, change func([]byte) []byte) error {
	return c.of(s).Update(s, k, change)
}
