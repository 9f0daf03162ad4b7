package api

import (
	"cmp"
	"context"
	"encoding/hex"
	"net/http"
	"time"

	"github.com/labstack/echo/v5"

	"github.com/dcann/dcann/internal/lookup"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
)

// statusHandlers serve the registry's description, the node's home page, and its copy of the root zone.
type statusHandlers struct{ *localState }

// The method registry handles GET /.well-known/dcann-registry, which returns the registry's country, keys, policy and limits.
func (s statusHandlers) registry(c *echo.Context) error {
	if _, err := lookup.ParseQuery(c.Request()); err != nil {
		return err
	}
	p := s.state.Policy()
	if p == nil {
		return s.noPolicy()
	}
	withheld, err := s.withheld()
	if err != nil {
		return err
	}

	s.AsOf().SetHeaders(c.Response().Header())
	// Read restorePending before the log. Otherwise the response could report that no restore is pending, but describe the log
	// from before the restore.
	restorePending := s.restorePending()
	var timeline *wire.Timeline
	if i := s.state.Timelines().Current(); i.Number > 0 {
		timeline = &wire.Timeline{Epoch: i.Number, Name: hex.EncodeToString(i.Name[:]), Position: i.Position}
	}

	var witnesses string
	if s.config.Witnesses != nil {
		if trust := s.config.Witnesses(p.Country); trust != nil {
			witnesses = trust.QuorumLines()
		}
	}

	var nextKey string
	if s.config.NextCheckpointKey != nil {
		nextKey = s.config.NextCheckpointKey()
	}

	published := cmp.Or(s.state.Log().CurrentPublication(), new(state.Publication))
	return lookup.WriteJSON(c, http.StatusOK, wire.Registry{
		LogOrigin: published.Origin, CheckpointKey: published.Key, FormerCheckpoints: s.state.Log().EarlierTimelineCheckpoints(),
		Timeline: timeline, Federated: s.state.IsFederated(), RestorePending: restorePending, NextCheckpointKey: nextKey,
		Country: p.Country, Version: s.config.Version, Contact: s.config.Contact,
		AccreditationKeys: texts(p.Accreditation), ServiceKeys: texts(p.Service),
		Policy: *p, Withheld: withheld, Witnesses: witnesses,
		Limits: wire.Limits{
			OperationBytes: wire.MaxOperation, StatementBytes: wire.MaxStatement,
			ResolveIDs: wire.MaxResolve, ResolveBytes: wire.MaxResolveBytes,
			BatchOperations: wire.MaxBatch, BatchBytes: wire.MaxBatchBytes, Page: wire.MaxPage,
			RequestsPerSecond: max(s.config.RequestsPerSecond, 0), CreationsPerHour: max(s.config.CreationsPerHour, 0),
			StreamsAtATime: wire.MaxStreamsPerAddress, BatchesAtATime: wire.MaxBatchesPerAddress,
			ResolvesAtATime: wire.MaxResolvesPerAddress,
		},
	})
}

// restorePending returns the result of Config.RestorePending, or nil if that function is unset or fails.
func (s statusHandlers) restorePending() *bool {
	if s.config.RestorePending == nil {
		return nil
	}

	pending, err := s.config.RestorePending()
	if err != nil {
		return nil
	}
	return &pending
}

func texts(keys []jws.Multikey) []string {
	list := make([]string, len(keys))
	for i, k := range keys {
		list[i] = string(k)
	}
	return list
}

// index returns the data for the node's home page.
func (s statusHandlers) index(context.Context) lookup.HomePage {
	var page lookup.HomePage
	if s.config.Voters != nil {
		page.Voters = s.config.Voters()
	}
	if policy := s.state.Policy(); policy != nil {
		page.Countries = []registry.Country{policy.Country}
	}
	if p := s.state.Log().CurrentPublication(); p != nil {
		page.Checkpoint = &lookup.HomePageCheckpoint{Size: p.Size, Time: p.Time}
		age := s.config.Clock.Now().Sub(p.Time)
		page.Age = max(age, 0).Truncate(time.Second)
	}
	return page
}
