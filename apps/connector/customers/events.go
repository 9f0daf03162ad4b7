package customers

import (
	"context"
	"encoding/json/v2"
	"errors"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

type EventType string

// The event types (docs/apps/connector.md).
const (
	EventGranted   EventType = "permission.granted"
	EventChanged   EventType = "permission.changed"
	EventReplaced  EventType = "permission.replaced"
	EventRevoked   EventType = "permission.revoked"
	EventExpiring  EventType = "permission.expiring"
	EventExpired   EventType = "permission.expired"
	EventSuspended EventType = "permission.suspended"
	EventResumed   EventType = "permission.resumed"
	EventSignedOut EventType = "customer.signed-out"
)

// Event reports a change to a customer or a permission. It is a webhook's body, and an entry in the API's event list.
type Event struct {
	ID        string    `json:"id"` // also a cursor, because event IDs increase in byte order
	Type      EventType `json:"type"`
	Timestamp time.Time `json:"timestamp"`
	Data      EventData `json:"data"`
}

// EventData identifies the customer that an event is about. In every event except EventSignedOut, it also describes the
// permission.
type EventData struct {
	Customer   registry.ID  `json:"customer"`
	Permission string       `json:"permission,omitzero"`
	Scopes     []string     `json:"scopes,omitempty"`
	Offer      string       `json:"offer,omitzero"`
	Expires    time.Time    `json:"expires,omitzero"`  // set unless the permission has ended
	Reason     grant.Reason `json:"reason,omitzero"`   // set if the permission is suspended, or was given up
	DeleteBy   time.Time    `json:"deleteBy,omitzero"` // set if the permission or the passport has ended
}

// The errors of Store.ListEvents.
var (
	ErrBadCursor     = errors.New("the query parameter 'after' is invalid: expected the id of an event")
	ErrCursorExpired = errors.New("events after the given cursor have expired: list the customers, and continue without a cursor")
)

const idPrefix = "evt_"

var idPattern = regexp.MustCompile(`^evt_[0-9a-f]{14}$`)

// The method raise records an event about the customer, and queues the event for the webhook. p is the affected permission, or
// nil.
func (c *account) raise(kind EventType, p *Permission) {
	t := c.t
	var last int64
	t.Get(keyLastID, &last)
	last = max(last+1, t.options.Now().UnixMicro()) // time-based, so that no ID is reused after a restore
	t.Put(keyLastID, last)

	e := Event{idPrefix + timeKey(time.UnixMicro(last)), kind, t.now, EventData{Customer: c.Passport}}
	if p != nil {
		e.Data = EventData{c.Passport, p.ID, p.Scopes, p.Offer, p.ExpiryTime(), p.Reason, p.DataDeletionDeadline()}
		if p.State.IsRevokedOrExpired() {
			e.Data.Expires = time.Time{}
		}
	}

	t.Put(events+c.application+"/"+e.ID, e)
	t.Put(aboutKey(c.application, c.Passport)+e.ID, true)
	if a, _ := t.application(c.application); a.WebhookURL != "" || t.webhooks()[c.application] {
		t.Put(outbox+c.application+"/"+e.ID, c.Passport)
	}
	t.woke = true
}

func aboutKey(application string, passport registry.ID) string {
	return eventsAbout + application + "/" + string(passport) + "/"
}

func (t *tx) dropEvent(application string, passport registry.ID, id string) {
	t.Delete(events + application + "/" + id)
	t.Delete(outbox + application + "/" + id)
	t.Delete(aboutKey(application, passport) + id)
}

// ListEvents returns an application's events, oldest first, up to the limit. The afterEventID argument is an event ID, or "" to start at
// the oldest stored event.
func (s *Store) ListEvents(ctx context.Context, application, afterEventID string, limit int) (listed []Event, _ error) {
	if afterEventID != "" && !idPattern.MatchString(afterEventID) {
		return nil, ErrBadCursor
	}

	err := s.db.view(ctx, func(t *tx) {
		for _, r := range scan[Event](t, events+application+"/", afterEventID, limit) {
			listed = append(listed, r.Value)
		}
		var removed string
		if afterEventID != "" && t.Get(pruned+application, &removed) && afterEventID < removed {
			t.RecordError(ErrCursorExpired)
		}
	})
	if err != nil {
		return nil, err
	}
	return listed, nil
}

// WebhookOutbox holds the events that have not yet been delivered to one application's webhook.
type WebhookOutbox struct {
	db          *db
	application string
}

func (s *Store) WebhookOutbox(application string) WebhookOutbox {
	return WebhookOutbox{s.db, application}
}

// PendingEvent is an undelivered event in a WebhookOutbox.
type PendingEvent struct {
	ID       string
	Customer registry.ID
	Type     EventType
}

// Time returns when the event was raised.
func (p PendingEvent) Time() time.Time {
	micros, _ := strconv.ParseInt(strings.TrimPrefix(p.ID, idPrefix), 16, 64)
	return time.UnixMicro(micros)
}

// PendingEventsAfter returns a page of the pending events after eventID, oldest first. An empty page means that there are no more.
func (o WebhookOutbox) PendingEventsAfter(ctx context.Context, eventID string) (pendingEvents []PendingEvent, _ error) {
	err := o.db.view(ctx, func(t *tx) {
		pending := scan[registry.ID](t, outbox+o.application+"/", eventID, page)
		if len(pending) == 0 {
			return
		}

		// Read the events' types. Pending events are mostly consecutive, so one scan is cheaper than a read for each.
		prefix := events + o.application + "/"
		types := map[string]EventType{}
		t.RecordError(t.Reader.Scan(prefix, prefix+eventID, func(key string, value []byte) bool {
			types[key] = typeOf(value)
			return len(types) < len(pending)
		}))

		for _, r := range pending {
			kind, scanned := types[prefix+r.Key]
			if !scanned {
				value, _ := t.Reader.Get(prefix + r.Key) // a read error is reported later, at delivery
				kind = typeOf(value)
			}
			pendingEvents = append(pendingEvents, PendingEvent{r.Key, r.Value, kind})
		}
	})
	return pendingEvents, err
}

// typeOf returns the type of a stored event. It returns "" for a damaged event, which must not block the others.
func typeOf(value []byte) EventType {
	var e Event
	_ = json.Unmarshal(value, &e)
	return e.Type
}

// Event returns a pending event. The error is ErrNotFound if the event was delivered, or its customer was removed.
func (o WebhookOutbox) Event(ctx context.Context, id string) (e Event, _ error) {
	err := o.db.view(ctx, func(t *tx) {
		if key := o.application + "/" + id; !t.has(outbox+key) || !t.Get(events+key, &e) {
			t.RecordError(ErrNotFound)
		}
	})
	return e, err
}

// MarkDelivered removes an event from the outbox.
func (o WebhookOutbox) MarkDelivered(ctx context.Context, eventID string) error {
	return o.db.update(ctx, func(t *tx) { t.Delete(outbox + o.application + "/" + eventID) })
}
