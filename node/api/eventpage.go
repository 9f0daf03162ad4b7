package api

import (
	"bytes"
	"encoding/hex"
	"math"
	"strconv"
	"sync"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/state"
	"github.com/dcann/dcann/registry/wire"
)

// eventPage is a rendered piece of the journal. It is never changed, so any number of streams can write it.
type eventPage struct {
	text []byte
	next wire.Cursor   // cursor of the last entry that was read for it, or of the stream if there was none
	told int           // number of events
	more bool          // the page is full: the journal may hold more events
	end  uint64        // where the journal ended when the page was rendered
	took time.Duration // to render
}

// eventPages keeps rendered pages. A thousand streams that wait for events need the same page at the same
// moment, and only the first ones render it. It is safe for concurrent use.
type eventPages struct {
	mu    sync.Mutex
	from  journalState
	pages map[eventKey]*eventPage
}

// journalState is the same as long as all entries of the journal still read as they did. An erasure may
// remove what an event told, and a new incarnation changes the cursors.
type journalState struct{ erasure, incarnation uint64 }

func (a journalState) before(b journalState) bool {
	return a.erasure < b.erasure || a.incarnation < b.incarnation
}

type eventKey struct {
	after      wire.Cursor
	sse, seals bool
}

func (want *eventQuery) key() eventKey { return eventKey{want.after, want.sse, want.seals} }

// mostEventPages is how many pages are kept. Each has at most eventBytes and one more event.
const mostEventPages = 128

// get returns the page for want, or nil if it must be rendered. now is the present journalState, and end the
// position where the journal ends. A page that is not full serves only until the journal grows.
func (p *eventPages) get(now journalState, end uint64, want *eventQuery) *eventPage {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.from != now || want.limit != math.MaxInt {
		return nil
	}
	if page := p.pages[want.key()]; page != nil && (page.more || page.end == end) {
		return page
	}
	return nil
}

// put keeps a page. from is the state that the journal had before the page was rendered.
func (p *eventPages) put(from journalState, want *eventQuery, page *eventPage) {
	if want.limit != math.MaxInt {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if from.before(p.from) {
		return
	}
	if p.pages == nil || p.from != from || len(p.pages) >= mostEventPages {
		p.from = from
		p.pages = make(map[eventKey]*eventPage)
	}
	p.pages[want.key()] = page
}

// toldAlready returns the page for want if another stream had it rendered.
func (s *eventHandlers) toldAlready(want *eventQuery) *eventPage {
	return s.told.get(s.journalState(), s.state.NextPosition(), want)
}

func (s *eventHandlers) journalState() journalState {
	return journalState{s.state.ErasureIndex(), s.state.Incarnations().Present().Number}
}

// renderEvents renders the next events for want, about eventBytes of them. It ends the turn that awaitTurn
// took.
func (s *eventHandlers) renderEvents(want *eventQuery) (*eventPage, error) {
	defer func() {
		<-s.telling
		s.tellers.Add(-1)
	}()

	began := time.Now()
	from := s.journalState()
	end := s.state.NextPosition()
	if page := s.toldAlready(want); page != nil {
		s.strain.rest(began.Add(-page.took)) // to send a page takes about as long as to render it
		return page, nil
	}
	defer s.strain.rest(began)
	buf := buffers.Get().(*[]byte)
	defer putBuffer(buf)
	page := &eventPage{next: want.after, end: end}
	if err := s.appendEvents(buf, want, page); err != nil {
		return nil, err
	}
	page.text = bytes.Clone(*buf)
	page.took = time.Since(began)

	s.told.put(from, want, page)
	return page, nil
}

// appendEvents renders a page. It goes past the seals, even if they are not told: a stream must not read them
// again at each new entry.
func (s *eventHandlers) appendEvents(buf *[]byte, want *eventQuery, page *eventPage) error {
	for read := 0; read < longestPage; {
		asked := want.page
		entries, err := s.state.Journal(page.next.Next, asked)
		if err != nil {
			return err
		}
		for i := range entries {
			e := &entries[i]
			page.next = wire.CursorAt(e.Incarnation, e.Position)
			if e.Type == registry.EntrySeal && !want.seals {
				continue
			}
			if *buf, err = appendEvent(*buf, e, want.sse); err != nil {
				return err
			}
			page.told++
			if page.told == want.limit {
				return nil
			}
			if len(*buf) >= eventBytes {
				want.page = i + 1
				page.more = true
				return nil
			}
		}
		want.page = min(2*want.page, journalPage)
		if len(entries) < asked {
			return nil
		}
		read += asked
	}
	page.more = true
	return nil
}

// appendEvent writes an entry (wire.Event): as a server-sent event if sse is true, else as a line of NDJSON.
func appendEvent(dst []byte, e *state.JournalEntry, sse bool) ([]byte, error) {
	kind := e.Type.String()
	if kind == "" {
		return dst, registry.Errorf(registry.Internal, "journal entry %d has the unknown type %d", e.Position, e.Type)
	}
	cursor := wire.CursorAt(e.Incarnation, e.Position)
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
	dst = appendMember(dst, "type", kind)
	dst = appendTime(dst, "time", e.Time)
	subject := "subject"
	seq := "seq"
	if e.Type == registry.EntrySeal {
		subject = "root"
		seq = "epoch"
	}
	dst = append(appendName(dst, subject), '"')
	dst = append(hex.AppendEncode(dst, e.Subject[:]), '"')
	dst = appendUint(dst, seq, e.Seq)
	dst, err := appendEventObject(dst, e)
	dst = append(dst, '}', '\n')
	if sse {
		dst = append(dst, '\n')
	}
	return dst, err
}

// appendEventObject adds what is told only of organisations and policies: the identifier of an organisation,
// and the signed object. If the entry changes the organisation's status, the object is the status statement
// or the operation that caused the change.
func appendEventObject(dst []byte, e *state.JournalEntry) ([]byte, error) {
	if e.ID != "" {
		dst = appendMember(dst, "id", e.ID)
	}
	if len(e.Object) == 0 {
		return dst, nil
	}
	if e.Type == registry.EntryZone {
		return append(appendName(dst, "zone"), e.Object...), nil
	}
	msg, err := jws.Parse(e.Object, registry.MaxOperation)
	if err != nil {
		return dst, err
	}
	dst = appendMember(dst, "op", msg.Name())
	if msg.Header().Typ == registry.TypOperation {
		return appendMember(dst, "operation", string(e.Object)+"~"), nil
	}
	return appendMember(dst, "statement", string(e.Object)), nil
}
