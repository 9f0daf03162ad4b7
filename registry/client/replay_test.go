package client_test

import (
	"bytes"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
)

// history is one record's history as a registry serves it, which a test may forge.
type history struct {
	t    *testing.T
	id   registry.ID
	head *registry.Operation
	page wire.History
}

// passportOf returns a record with these rotation keys, the strongest first.
func passportOf(keys ...jws.PrivateKey) *registry.Record {
	r := &registry.Record{Kind: registry.Passport, Strands: registry.PadStrands(nil)}
	for _, k := range keys {
		r.Rotation = append(r.Rotation, k.Public().Multikey())
	}
	return r
}

const historyStart = registry.Millis(1_795_000_000_000)

// add signs an operation with key and appends it, whether the rules allow it or not.
func (h *history) add(key jws.PrivateKey, c registry.Content) *registry.Operation {
	h.t.Helper()
	n := len(h.page.Operations)
	c.Iat = historyStart.Unix()
	if c.Act == registry.Create {
		c.Country = "xz"
	} else {
		c.ID = h.id
		c.Prev = h.head.Name
		c.Seq = uint64(n)
	}

	op, err := c.Sign(key)
	if err != nil {
		h.t.Fatal(err)
	}
	if c.Act == registry.Create {
		h.id = op.ID
	}

	h.head = op
	h.page.Operations = append(h.page.Operations, wire.HistoryEntry{
		Op:        op.Name,
		Seq:       uint64(n),
		Position:  uint64(n),
		Time:      wire.Time(historyStart + registry.Millis(n)),
		Operation: string(op.Bytes()),
	})
	return op
}

// fetch serves the history as a registry would, and returns the result of Client.Replay.
func (h *history) fetch() (*registry.Replay, error) {
	h.t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var v any = h.page
		if r.URL.Path == wire.PathRegistry {
			v = wire.Registry{Country: "xz", Policy: registry.DefaultPolicy("xz")}
		}

		body, err := wire.Encode(v)
		if err != nil {
			h.t.Errorf("encode the response: %v", err)
		}
		w.Write(body)
	}))
	defer server.Close()

	c, err := client.New(server.URL, client.Options{})
	if err != nil {
		h.t.Fatal(err)
	}
	replayed, _, err := c.Replay(h.t.Context(), h.id)
	return replayed, err
}

// A thief takes over the passport with the weaker key, "daily". The holder undoes that with the stronger key, "safe". Replay must
// return the recovered record.
func TestReplayAcceptsValidHistory(t *testing.T) {
	t.Parallel()
	safe, daily, thief := testkit.Key(), testkit.Key(), testkit.Key()
	h := &history{t: t}
	h.add(safe, registry.Content{Act: registry.Create, Record: passportOf(safe, daily)})
	theft := h.add(daily, registry.Content{Act: registry.Update, Record: passportOf(thief)})
	h.add(safe, registry.Content{Act: registry.Recover, Undo: theft.Name, Record: passportOf(safe)})
	replayed, err := h.fetch()
	if err != nil {
		t.Fatal(err)
	}
	if r := replayed.InForce(); len(r.Rotation) != 1 || r.Rotation[0] != safe.Public().Multikey() ||
		replayed.Lineage().Head != h.head.Name {
		t.Errorf("got rotation %v and head %s, want only the safe key and head %s",
			r.Rotation, replayed.Lineage().Head, h.head.Name)
	}
}

// A wallet signs the whole record with each change. If Replay accepted a forged history, the wallet would sign whatever a
// registry had added.
func TestReplayRefusesForgedHistory(t *testing.T) {
	t.Parallel()
	safe, attacker := testkit.Key(), testkit.Key()
	cases := []struct {
		name   string
		tamper func(h *history)
		want   string
	}{
		{"an update of the registry's own", func(h *history) {
			h.add(attacker, registry.Content{Act: registry.Update, Record: passportOf(safe, attacker)})
		}, "expected a key of the record's rotation"},
		{"another passport's create", func(h *history) {
			id := h.id
			h.page.Operations = nil
			h.add(attacker, registry.Content{Act: registry.Create, Record: passportOf(attacker)})
			h.id = id
		}, "but labels it as"},
		{"a broken signature", func(h *history) {
			// Change a character well before the end, because the last character holds only two bits of the signature.
			text := []byte(h.page.Operations[0].Operation)
			at := bytes.IndexByte(text, '~') - 10
			if text[at] == 'A' {
				text[at] = 'B'
			} else {
				text[at] = 'A'
			}
			h.page.Operations[0].Operation = string(text)
		}, "signature"},
		{"a history without its beginning", func(h *history) {
			h.add(safe, registry.Content{Act: registry.Update, Record: passportOf(safe)})
			h.page.Operations = h.page.Operations[1:]
		}, "not known"},
		{"a history with a gap", func(h *history) {
			h.add(safe, registry.Content{Act: registry.Update, Record: passportOf(safe, attacker)})
			h.add(safe, registry.Content{Act: registry.Update, Record: passportOf(safe)})
			h.page.Operations = append(h.page.Operations[:1], h.page.Operations[2])
		}, "prev"},
	}

	for _, tt := range cases {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			h := &history{t: t}
			h.add(safe, registry.Content{Act: registry.Create, Record: passportOf(safe)})
			tt.tamper(h)
			_, err := h.fetch()
			if !errors.Is(err, registry.Unverifiable) || !strings.Contains(err.Error(), tt.want) {
				t.Errorf("got %v, want unverifiable, with %q", err, tt.want)
			}
		})
	}
}

// A registry serves an erased record's history without the operations' contents.
func TestReplayReturnsGoneForErasedRecord(t *testing.T) {
	t.Parallel()
	key := testkit.Key()
	h := &history{t: t}
	h.add(key, registry.Content{Act: registry.Create, Record: passportOf(key)})
	h.page.Operations[0].Operation = ""
	if _, err := h.fetch(); !errors.Is(err, registry.Gone) {
		t.Errorf("got %v, want gone", err)
	}
}

// A registry repeats a public strand's disclosure in each operation. Replay parses the disclosure only once. If a strand was
// removed but a recovery could restore it, Replay keeps its disclosure.
func TestReplayParsesEachDisclosureOnce(t *testing.T) {
	t.Parallel()
	sheet, phone := testkit.Key(), testkit.Key()
	provider := registry.NewID("xz", registry.OpIDOf([32]byte{1}))
	var strands []registry.Disclosure
	for _, id := range []string{"kept", "removed"} {
		d, err := registry.NewDisclosure(registry.Strand{ID: id, Provider: provider, Path: id, Visibility: registry.Granted})
		if err != nil {
			t.Fatal(err)
		}
		strands = append(strands, d)
	}

	h := &history{t: t}
	for seq, listed := range [][]registry.Disclosure{strands, strands, strands[:1], strands[:1]} {
		var digests []registry.Digest
		var texts string
		for _, d := range listed {
			digests = append(digests, d.Digest)
			texts += d.Text + "~"
		}
		content := registry.Content{Act: registry.Update, Record: passportOf(sheet, phone)}
		if seq == 0 {
			content.Act = registry.Create
		}
		content.Record.Strands = registry.PadStrands(digests)
		h.add(phone, content)
		h.page.Operations[seq].Operation += texts
	}

	replay, err := h.fetch()
	if err != nil {
		t.Fatal(err)
	}
	parsed := 0
	for _, o := range replay.Operations() {
		parsed += len(o.Operation.Disclosures)
	}
	if held := len(replay.Held()); parsed != 2 || held != 2 {
		t.Errorf("parsed %d disclosures and holds %d, want 2 and 2", parsed, held)
	}
}
