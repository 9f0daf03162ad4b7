package explorer

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/resolver"
)

// cosigner is a witness or an auditor.
type cosigner struct {
	Name   string
	Signed time.Time // zero if this cosigner has not signed the checkpoint
}

type logPage struct {
	country
	Checkpoint proof.Checkpoint
	Cosigners  []cosigner
	Growth     *chart

	node *client.Client // the node that served Checkpoint; nil if no node responded
}

// readCheckpoint returns a page with a node's newest checkpoint and its cosigners.
func readCheckpoint(ctx context.Context, node *client.Client, r resolver.Registry) (logPage, error) {
	note, err := node.Checkpoint(ctx)
	if err != nil {
		return logPage{}, err
	}
	checkpoint, err := r.Signers.Open(note)
	if err != nil {
		return logPage{}, err
	}

	content := logPage{Checkpoint: checkpoint, node: node}
	for _, w := range r.Signers.Witnesses(checkpoint.Origin) {
		name, _, _ := strings.Cut(w.Key, "+")
		_, at, _ := w.Cosignature(note)
		content.Cosigners = append(content.Cosigners, cosigner{name, at})
	}
	return content, nil
}

// The method log shows a country's newest checkpoint, even if the checkpoint lacks a witness quorum. The page then shows which
// cosigners are missing.
func (e visit) log(ctx context.Context, c country) page {
	if e.chargeRequest(c.Code) != nil {
		return busy
	}

	content, _ := queryAnyNode(ctx, e.Explorer, c, readCheckpoint) // if no node responds, the page reports that
	content.country = c
	if content.node != nil {
		content.Growth = e.growth.get(ctx, c.Code, func(ctx context.Context) *chart {
			points, err := sample(ctx, content.node, content.Checkpoint)
			if err != nil {
				return nil
			}
			return draw(points)
		})
	}

	content.Health = e.healthOf(ctx, c)
	return page{template: "log", Title: "Public log for " + countryName(c.Code), Content: content}
}

// point is the log's size at one time.
type point struct {
	time time.Time
	size int64
}

const (
	samples       = 24
	leavesPerTile = 256
)

// sample returns the timestamps of evenly spaced log entries. It reads a fixed number of entries, so its cost does not grow with
// the log.
func sample(ctx context.Context, node *client.Client, c proof.Checkpoint) (points []point, err error) {
	var leaves []merkle.Leaf
	n := min(samples, c.Size)
	tile := int64(-1)
	for i := range n {
		index := i * (c.Size - 1) / max(n-1, 1)
		if index/leavesPerTile != tile {
			tile = index / leavesPerTile
			if leaves, err = node.Leaves(ctx, c, tile); err != nil {
				return nil, err
			}
		}

		if int(index%leavesPerTile) >= len(leaves) {
			return nil, errors.New("the registry sent an incomplete tile (a block of its log)")
		}
		points = append(points, point{time.UnixMilli(leaves[index%leavesPerTile].Time()), index + 1})
	}
	return points, nil
}

// chart is a plot of the log's growth, drawn as a polyline in a 100 by 100 viewport.
type chart struct {
	Line     string
	From, To time.Time
	Size     int64
}

// draw returns a chart of the points. It returns nil if there are fewer than two points, or if they span no time.
func draw(points []point) *chart {
	if len(points) < 2 || !points[len(points)-1].time.After(points[0].time) {
		return nil
	}
	last := points[len(points)-1]
	c := &chart{From: points[0].time, To: last.time, Size: last.size}
	for _, p := range points {
		x := 100 * p.time.Sub(c.From).Seconds() / c.To.Sub(c.From).Seconds()
		c.Line += fmt.Sprintf("%.1f,%.1f ", x, 100-100*float64(p.size)/float64(c.Size))
	}
	return c
}
