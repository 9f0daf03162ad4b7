package api

import (
	"bytes"
	"encoding/hex"
	"math"
	"strconv"
	"sync"
	"time"

	"github.com/dcann/dcann/internal/lookup"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
)

// This file renders the entries of the registry's log as events. It renders them a page at a time, and caches the pages for the
// streams in events.go. An eventQuery, always named "want", describes the page that a stream needs next.
//
// Some entries are seals. A seal changes no record: it commits the root hash of all records to the log. Seals are skipped unless
// the client requests them.

// eventPage is a run of rendered events. It is immutable, so any number of streams can write it.
type eventPage struct {
	text []byte
	// next is the cursor after which the next page begins. It may point to a seal that this page skipped.
	next  wire.Cursor
	count int           // the number of events
	more  bool          // the page is full, so the log may have more events
	end   uint64        // the log's end position when the page was rendered
	took  time.Duration // how long rendering took
}

// eventPages is a cache of rendered pages. When a thousand live streams need the same page at the same moment, only the first few
// have to render it. The cache is safe for concurrent use.
type eventPages struct {
	mu    sync.Mutex
	from  renderVersion // the renderVersion of all cached pages
	pages map[eventKey]*eventPage
}

// renderVersion changes whenever existing log entries would render differently. A change invalidates the page cache. The field
// "erasure" rises when a record is erased, because an erasure may remove content from the record's events. The field
// timelineNumber rises with a restore from a backup. It affects rendering because each event's cursor contains the timeline
// number.
type renderVersion struct{ erasure, timelineNumber uint64 }

func (a renderVersion) before(b renderVersion) bool {
	return a.erasure < b.erasure || a.timelineNumber < b.timelineNumber
}

type eventKey struct {
	after      wire.Cursor
	sse, seals bool
}

func (want *eventQuery) key() eventKey { return eventKey{want.after, want.sse, want.seals} }

// hasLimit reports whether the client has limited the number of events.
func (want *eventQuery) hasLimit() bool { return want.limit != math.MaxInt }

// maxEventPages is the number of cached pages. Each page holds at most eventBytes, plus one event.
const maxEventPages = 128

// get returns the cached page for a query, or nil. The caller passes the current renderVersion and the log's end position. A page
// that is not full is valid only until the log grows. A query with a limit never uses the cache.
func (p *eventPages) get(now renderVersion, end uint64, want *eventQuery) *eventPage {
	p.mu.Lock()
	defer p.mu.Unlock()

	if p.from != now || want.hasLimit() {
		return nil
	}
	if page := p.pages[want.key()]; page != nil && (page.more || page.end == end) {
		return page
	}
	return nil
}

// The method put adds a page to the cache. The renderVersion must have been read before rendering began.
func (p *eventPages) put(from renderVersion, want *eventQuery, page *eventPage) {
	if want.hasLimit() {
		return
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	if from.before(p.from) { // the page is outdated already
		return
	}
	if p.pages == nil || p.from != from || len(p.pages) >= maxEventPages {
		p.from = from
		p.pages = make(map[eventKey]*eventPage)
	}
	p.pages[want.key()] = page
}

// cachedPage returns the query's page if another stream has rendered it, and otherwise nil.
func (s *eventHandlers) cachedPage(want *eventQuery) *eventPage {
	return s.pageCache.get(s.renderVersion(), s.state.NextLogPosition(), want)
}

func (s *eventHandlers) renderVersion() renderVersion {
	return renderVersion{s.state.LastErasureIndex(), s.state.Timelines().Current().Number}
}

// renderEvents renders the query's next page. The caller must have acquired the renderTokens semaphore, and renderEvents releases
// it. If the machine is overloaded, renderEvents pauses before it releases the semaphore. The pause is proportional to the
// rendering time.
func (s *eventHandlers) renderEvents(want *eventQuery) (*eventPage, error) {
	defer func() {
		<-s.renderTokens
		s.RenderingStreams.Add(-1)
	}()

	began := time.Now()
	from := s.renderVersion()
	end := s.state.NextLogPosition()
	if page := s.cachedPage(want); page != nil {
		// The page is cached, but sending it costs about as much as rendering it did. So pause as if this stream had rendered it.
		s.Throttle.PauseIfOverloaded(began.Add(-page.took))
		return page, nil
	}

	defer s.Throttle.PauseIfOverloaded(began)
	buf := lookup.GetBuffer()
	defer lookup.PutBuffer(buf)
	page := &eventPage{next: want.after, end: end}
	if err := s.appendEvents(buf, want, page); err != nil {
		return nil, err
	}
	page.text = bytes.Clone(*buf)
	page.took = time.Since(began)

	s.pageCache.put(from, want, page)
	return page, nil
}

// appendEvents renders events into buf, and updates page. It advances page.next past seals that the client does not want. This
// keeps a stream from rereading those seals whenever the log grows.
func (s *eventHandlers) appendEvents(buf *[]byte, want *eventQuery, page *eventPage) error {
	for read := 0; read < maxPageEntries; {
		asked := want.page
		entries, err := s.state.LogEntries(page.next.Next, asked)
		if err != nil {
			return err
		}

		for i := range entries {
			e := &entries[i]
			page.next = wire.CursorAt(e.TimelineNumber, e.Position)
			if e.Type == registry.EntrySeal && !want.seals {
				continue
			}
			if *buf, err = appendEvent(*buf, e, want.sse); err != nil {
				return err
			}

			page.count++
			if page.count == want.limit {
				return nil
			}
			if len(*buf) >= eventBytes {
				// An entry can be as large as 11 KiB, so next time read only as many entries as fitted into this page.
				want.page = i + 1
				page.more = true
				return nil
			}
		}

		want.page = min(2*want.page, maxLogRead) // all entries fitted, so read more next time
		if len(entries) < asked {
			return nil
		}
		read += asked
	}
	page.more = true
	return nil
}

// appendEvent appends an entry in the format of wire.Event: as a server-sent event if sse is true, and otherwise as a line of
// NDJSON.
func appendEvent(dst []byte, e *state.LogEntry, sse bool) ([]byte, error) {
	kind := e.Type.String()
	if kind == "" {
		return dst, registry.Errorf(registry.Internal, "log entry %d has the unknown type %d", e.Position, e.Type)
	}

	cursor := wire.CursorAt(e.TimelineNumber, e.Position)
	if sse {
		dst = append(dst, "id: "...)
		dst = cursor.Append(dst)
		dst = append(dst, "\nevent: "...)
		dst = append(dst, kind...)
		dst = append(dst, "\ndata: "...)
	}

	dst = append(dst, `{"position":`...)
	dst = strconv.AppendUint(dst, e.Position, 10)
	dst = append(dst, `,"cursor":"`...)
	dst = append(cursor.Append(dst), '"')
	dst = lookup.AppendStringMember(dst, "type", kind)
	dst = lookup.AppendTimeMember(dst, "time", e.Time)

	// In a seal, Subject holds the root hash and Seq holds the timeline number, so their JSON members have other names.
	subject := "subject"
	seq := "seq"
	if e.Type == registry.EntrySeal {
		subject = "root"
		seq = "epoch"
	}
	dst = append(lookup.AppendMemberName(dst, subject), '"')
	dst = append(hex.AppendEncode(dst, e.Subject[:]), '"')
	dst = lookup.AppendUintMember(dst, seq, e.Seq)

	dst, err := appendEventObject(dst, e)
	dst = append(dst, '}', '\n')
	if sse {
		dst = append(dst, '\n')
	}
	return dst, err
}

// appendEventObject adds two members: the organisation's identifier, and the signed object. Only the events of organisations and
// policies have these members. For a change of status, the signed object is either the status statement or the operation that
// caused the change.
func appendEventObject(dst []byte, e *state.LogEntry) ([]byte, error) {
	if e.ID != "" {
		dst = lookup.AppendStringMember(dst, "id", e.ID)
	}
	if len(e.Object) == 0 {
		return dst, nil
	}
	if e.Type == registry.EntryZone {
		return append(lookup.AppendMemberName(dst, "zone"), e.Object...), nil // a zone is already JSON and needs no parsing
	}

	msg, err := jws.Parse(e.Object, registry.MaxOperation)
	if err != nil {
		return dst, err
	}
	dst = lookup.AppendStringMember(dst, "op", msg.Name())
	if msg.Header().Typ == registry.TypOperation { // an operation is an SD-JWT, which ends in "~"
		return lookup.AppendStringMember(dst, "operation", string(e.Object)+"~"), nil
	}
	return lookup.AppendStringMember(dst, "statement", string(e.Object)), nil
}
