package client

import (
	"context"
	"errors"
	"time"

	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry/wire"
)

// The type description caches the registry's description of itself: see Options.DescriptionAge.
type description struct {
	// This lock guards the other fields. It is held during a fetch, so that concurrent calls share that fetch.
	lock    chan struct{}
	about   wire.Registry
	expires time.Time

	err      error // the last fetch's error, for the calls that were waiting for that fetch
	failedAt time.Time
}

// Registry fetches the registry's description of itself.
func (c *Client) Registry(ctx context.Context) (wire.Registry, error) {
	return c.cachedDescription(ctx, func() (about wire.Registry, err error) {
		_, err = c.do(ctx, describe(), &about)
		return about, err
	})
}

// cachedDescription returns the cached description, or else calls fetch. A description without a checkpoint key is not cached,
// because a caller may be waiting for the log's first checkpoint.
func (c *Client) cachedDescription(ctx context.Context, fetch func() (wire.Registry, error)) (wire.Registry, error) {
	if c.options.DescriptionAge <= 0 {
		return fetch()
	}

	called := time.Now()
	kept := &c.description
	select {
	case kept.lock <- struct{}{}:
		defer func() { <-kept.lock }()
	case <-ctx.Done():
		return wire.Registry{}, unreachable(c.Base(), ctx.Err())
	}
	if !timeutil.IsDue(kept.expires) {
		return kept.about, nil
	}
	if kept.failedAt.After(called) {
		return wire.Registry{}, kept.err
	}

	about, err := fetch()
	if err != nil && ctx.Err() == nil && !errors.Is(err, ErrNoLog) {
		kept.err = err
		kept.failedAt = time.Now()
	}
	if err == nil && about.CheckpointKey != "" {
		kept.about = about
		kept.expires = time.Now().Add(c.options.DescriptionAge)
	}
	return about, err
}

func describe() call { return get(wire.PathRegistry).expecting(formRegistry, maxAnswer) }
