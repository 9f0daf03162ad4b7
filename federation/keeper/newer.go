package keeper

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/federation/board"
	"github.com/dcann/dcann/registry/wire"
)

// If a keeper is rebuilt from an old copy of its directory, it lacks the board's later changes. Clients would reject the files
// that such a keeper signs. The keeper cannot detect the rollback itself, because its private copy of the zone is lost too. The
// keeper therefore fetches a newer zone from the registry nodes. Each node serves its own copy.

// maxEndpointsAsked limits how many endpoints are queried at a time. Nearly all nodes have the newest zone, so a small random
// sample is enough.
const maxEndpointsAsked = 8

// servedZone is a verified zone fetched from a node. It also implements federation.Source, and records the files that are read
// through it.
type servedZone struct {
	*federation.Zone
	url   string
	from  federation.Source
	files []federation.File // in the order in which they were read
}

func (z *servedZone) Open(ctx context.Context, name string) (io.ReadCloser, error) {
	text, err := federation.Read(ctx, z.from, name)
	if err != nil {
		return nil, err
	}
	z.files = append(z.files, federation.File{Name: name, Text: text})
	return io.NopCloser(bytes.NewReader(text)), nil
}

// findNewerZone queries a few of the endpoints listed in the keeper's own zone, and verifies the zones that they serve against
// the pinned root. It returns the newest zone, or nil if none is newer than the keeper's. It fails if endpoints were queried and
// none served a valid zone.
func findNewerZone(ctx context.Context, root []byte, own *federation.Zone, transport http.RoundTripper) (newest *servedZone, _ error) {
	var urls []string
	for _, c := range own.Countries.Countries {
		if c.Serves() {
			urls = append(urls, c.Endpoints...)
		}
	}
	rand.Shuffle(len(urls), func(i, j int) { urls[i], urls[j] = urls[j], urls[i] })
	urls = urls[:min(len(urls), maxEndpointsAsked)]

	ctx, cancel := context.WithTimeout(ctx, federation.DefaultTimeout)
	defer cancel()

	served := make([]*servedZone, len(urls))
	errs := make([]error, len(urls))
	var work sync.WaitGroup
	for i, url := range urls {
		work.Go(func() { served[i], errs[i] = fetchServedZone(ctx, root, url, transport) })
	}
	work.Wait()
	if !slices.Contains(errs, nil) {
		return nil, errors.Join(errs...)
	}

	for _, z := range served {
		if z != nil && z.Version.After(own.Version) && (newest == nil || z.Version.After(newest.Version)) {
			newest = z
		}
	}
	return newest, nil
}

// fetchServedZone fetches and verifies the zone that a node serves. It ignores expiry, because the zone may have expired while no
// keeper was running.
func fetchServedZone(ctx context.Context, root []byte, url string, transport http.RoundTripper) (*servedZone, error) {
	z := &servedZone{url: url, from: federation.SourceAt(strings.TrimSuffix(url, "/")+wire.PathZone, transport)}
	roots, err := federation.Roots(ctx, root, z.from)
	if err != nil {
		return nil, err
	}
	if z.Zone, err = federation.Open(ctx, roots[len(roots)-1].Text, z); err != nil {
		return nil, err
	}

	// Reverse the order of reading, so that the timestamp is written last. Clients find the other files through it.
	slices.Reverse(z.files)
	z.files = slices.Concat(roots[1:], z.files)
	return z, nil
}

// writeTo replaces the older zone in dir with z. It does nothing if dir already has a zone that is at least as new.
func (z *servedZone) writeTo(dir federation.Dir) error {
	unlock, err := dir.Lock(0o755)
	if err != nil {
		return err
	}
	defer unlock()

	own, err := board.OpenPublishedZone(dir, nil)
	if err != nil || !z.Version.After(own.Version) {
		return err
	}

	err = z.CheckBoardFollows(own)
	if err == nil {
		err = dir.Write(z.files...)
	}
	if err != nil {
		return fmt.Errorf("%s serves a newer zone, which cannot replace the one in %s: %w", z.url, dir, err)
	}
	return nil
}
