package rogue

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// ServeHTTP serves the snapshot's checkpoint, tiles and bundles, as a node does.
func (v Snapshot) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	typ := wire.TypeJSON
	var body []byte
	path := r.URL.Path
	tile, noTile := merkle.ParseTilePath(path[1:])
	switch {
	case path == wire.PathCheckpoint:
		typ = wire.TypeCheckpoint
		body = []byte(v.Note)
	case strings.HasPrefix(path, fmt.Sprintf("%s%x", wire.PathSubjects, merkle.ZoneKey())):
		body = v.ZoneBundle().JSON()
	case path == wire.PathBundles:
		typ = wire.TypeNDJSON
		body = v.bundles(r)
	case strings.HasSuffix(path, wire.SuffixBundle):
		var q proof.Query
		q.From, _ = strconv.ParseUint(r.FormValue(wire.ParamFrom), 10, 64)
		q.PolicyFrom, _ = strconv.ParseUint(r.FormValue(wire.ParamPolicyFrom), 10, 64)
		id, _ := registry.ParseID(strings.TrimSuffix(strings.TrimPrefix(path, wire.PathRecords), wire.SuffixBundle))
		body = v.RecordBundle(id, q).JSON()
	case noTile != nil || !tile.ExistsAtSize(v.Size):
		WriteProblem(w, registry.NotFound)
		return
	case tile.Level == merkle.EntriesLevel:
		for _, leaf := range v.Leaves[256*tile.Index:][:tile.Width] {
			typ = wire.TypeTile
			body = merkle.AppendToEntryBundle(body, leaf)
		}
	default:
		typ = wire.TypeTile
		body = Must(v.Tile(tile))[:32*tile.Width]
	}

	w.Header().Set("Content-Type", typ)
	_, _ = w.Write(body)
}

func (v Snapshot) bundles(r *http.Request) []byte {
	var q proof.Query
	var ids []registry.ID
	q.PolicyFrom, _ = strconv.ParseUint(r.FormValue(wire.ParamPolicyFrom), 10, 64)
	body, _ := io.ReadAll(r.Body)
	_ = wire.Decode(body, &ids) // ids stays empty if the client has disconnected
	lines := append(v.RecordBundle("", q).JSON(), '\n')
	for _, id := range ids {
		lines = append(lines, v.RecordBundle(id, q).Part()...)
		lines = append(lines, '\n')
	}
	return lines
}

// WriteProblem responds with a problem document of the given kind.
func WriteProblem(w http.ResponseWriter, errorKind registry.Kind) {
	w.Header().Set("Content-Type", wire.TypeProblem)
	w.WriteHeader(wire.StatusOf(errorKind))
	_, _ = w.Write(Must(wire.Encode(wire.ProblemOf(registry.Errorf(errorKind, "this node does not have that")))))
}

// Node is a loopback HTTP server whose handler a test can replace at any time. It is safe for concurrent use.
type Node struct {
	*httptest.Server
	Requests atomic.Int64
	shown    atomic.Pointer[http.Handler]
}

// NewNode starts a Node, which responds "unavailable" until the first call of SetHandler. The caller must close the Node.
func NewNode() *Node { return NewNodeAt("127.0.0.1:0") }

// NewNodeAt is like NewNode, but listens on address. With an address from testkit.FreeAddress, no other test's server can take
// over the port after Close.
func NewNodeAt(address string) *Node {
	n := new(Node)
	n.RejectAllRequests(registry.Unavailable)
	n.Server = &httptest.Server{Listener: Must(net.Listen("tcp", address)), Config: new(http.Server)}
	n.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		n.Requests.Add(1)
		(*n.shown.Load()).ServeHTTP(w, r)
	})
	n.Start()
	return n
}

// SetHandler makes h serve all further requests. h is usually a Snapshot.
func (n *Node) SetHandler(h http.Handler) { n.shown.Store(&h) }

func (n *Node) SetHandlerFunc(f http.HandlerFunc) { n.SetHandler(f) }

// RejectAllRequests makes the node reject all further requests with an error of this kind.
func (n *Node) RejectAllRequests(errorKind registry.Kind) {
	n.SetHandlerFunc(func(w http.ResponseWriter, _ *http.Request) { WriteProblem(w, errorKind) })
}
