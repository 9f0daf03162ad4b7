package api

import (
	"bytes"
	"crypto/rand"
	"encoding/json/v2"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
)

// ndjson decodes the lines of a body.
func ndjson[T any](t testing.TB, body []byte) []T {
	t.Helper()
	if len(body) > 0 && body[len(body)-1] != '\n' {
		t.Fatalf("the last line does not end: %.200s", body)
	}
	var list []T
	for line := range bytes.Lines(body) {
		var v T
		decode(t, bytes.TrimSuffix(line, []byte("\n")), &v)
		list = append(list, v)
	}
	return list
}

// A bad identifier fails only its own line. The lines are in the order of the request.
func TestBatchLookupReturnsOneLinePerIdentifier(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})
		var known []registry.ID
		for range 5 {
			p, _ := f.passport()
			known = append(known, p.id)
		}

		deactivated, _ := f.passport()
		deactivated.deactivate()

		// The prefix "did:dcann:", the country and a colon take 13 characters. The next 4 characters identify the encoding and
		// the hash function.
		foreign := "did:dcann:de:" + string(known[0][13:])
		unknown := string(known[0][:17]) + strings.Repeat("a", 52)

		// Mix malformed, foreign, unknown and deactivated identifiers among 1,000 good ones.
		var ids []string
		for i := range 1000 {
			ids = append(ids, string(known[i%5]))
			switch i % 100 {
			case 10:
				ids = append(ids, "hello\n\"")
			case 20:
				ids = append(ids, foreign)
			case 30:
				ids = append(ids, unknown)
			case 40:
				ids = append(ids, string(deactivated.id))
			case 50:
				ids = append(ids, strings.Repeat("x", 300))
			}
		}

		body, err := json.Marshal(ids)
		if err != nil {
			t.Fatal(err)
		}

		a := f.post(wire.PathResolve, wire.TypeJSON, body).want(t, http.StatusOK)
		if a.Header.Get("Content-Type") != wire.TypeNDJSON || a.Header.Get("Dcann-Index") == "" {
			t.Errorf("got the headers %v, want NDJSON and Dcann-Index", a.Header)
		}

		got := ndjson[wire.ResolveLine](t, a.body)
		if len(got) != len(ids) {
			t.Fatalf("got %d lines, want %d", len(got), len(ids))
		}

		for i, line := range got {
			want := 200
			switch {
			case len(ids[i]) != len(known[0]):
				want = 400
			case ids[i] == foreign:
				want = 421
			case ids[i] == unknown:
				want = 404
			}
			if line.Status != want || !strings.HasPrefix(ids[i], line.ID) || (line.Record != nil) != (want == 200) ||
				(line.Problem != nil) != (want != 200) {
				t.Fatalf("line %d for %q: got %+v, want %d", i, ids[i], line, want)
			}

			if want == 421 && line.Problem.Country != "de" {
				t.Errorf("foreign identifier: got %+v, want the country de", line.Problem)
			}
			if ids[i] == string(deactivated.id) && (line.Record.Status != registry.Deactivated || line.Record.Record != nil) {
				t.Errorf("deactivated passport: got %+v, want its status without a record", line.Record)
			}
			if want == 200 && line.Record.ID != registry.ID(ids[i]) {
				t.Fatalf("line %d is of %s, want %s", i, line.Record.ID, ids[i])
			}
		}

		// The record's text is the same as in a single lookup.
		single := f.get(wire.RecordPath(known[0])).want(t, 200)
		if first, _, _ := bytes.Cut(a.body, []byte("\n")); string(first) != `{"id":"`+string(known[0])+`","status":200,"record":`+string(single.body)+`}` {
			t.Errorf("the first line is %s, want the record %s", first, single.body)
		}

		// An empty list is valid. A wrong body, media type, size or query parameter fails the whole request.
		if a := f.post(wire.PathResolve, wire.TypeJSON, []byte(`[]`)).want(t, 200); len(a.body) != 0 {
			t.Errorf("empty batch: got %q, want an empty body", a.body)
		}
		f.post(wire.PathResolve, wire.TypeJSON, []byte(`{}`)).problem(t, registry.Invalid)
		f.post(wire.PathResolve, wire.TypeJSON, nil).problem(t, registry.Invalid)
		f.post(wire.PathResolve, "text/plain", []byte(`[]`)).want(t, http.StatusUnsupportedMediaType)
		f.post(wire.PathResolve, wire.TypeJSON, []byte("["+strings.Repeat(`"a",`, 10000)+`"a"]`)).problem(t, registry.TooLarge)
		f.post(wire.PathResolve, wire.TypeJSON, bytes.Repeat([]byte(" "), wire.MaxResolveBytes+1)).problem(t, registry.TooLarge)
		f.post(wire.PathResolve+"?consistency=linearizable", wire.TypeJSON, []byte(`["`+string(known[0])+`"]`)).want(t, 200)
		f.post(wire.PathResolve+"?x=1", wire.TypeJSON, []byte(`[]`)).problem(t, registry.Invalid)
	})
}

// Results come in the order of the lines, and lines for the same identifier are applied in order. When a line fails, the later
// lines for its identifier fail too, but other lines are unaffected.
func TestBatchIsAppliedInOrderForEachPassport(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})
		const width = 40
		parties := make([]*party, width)
		for i := range parties {
			k, k2 := testkit.Key(), testkit.Key()
			parties[i] = &party{f: f, rotation: []jws.PrivateKey{k, k2}}
			parties[i].record = registry.Record{
				Kind:     registry.Passport,
				Rotation: []jws.Multikey{k.Public().Multikey(), k2.Public().Multikey()},
				Strands:  registry.PadStrands(nil),
			}
		}

		var (
			body  bytes.Buffer
			owner []int
			names []registry.OpID
			want  []int
		)

		// The "add" helper appends an operation of passport i to the batch, and notes the status that the operation's line must
		// get.
		add := func(i int, status int, op *registry.Operation) {
			line, err := json.Marshal(string(op.Bytes()))
			if err != nil {
				t.Fatal(err)
			}
			body.Write(append(line, '\n'))
			owner = append(owner, i)
			names = append(names, op.Name)
			want = append(want, status)
		}

		// The function "next" signs passport i's next operation, without submitting it.
		next := func(i int, change func(*registry.Content)) *registry.Operation {
			p := parties[i]
			op := p.sign(change)
			p.id, p.head, p.seq = op.ID, op.Name, op.Seq
			return op
		}

		for round := range 4 {
			for i := range parties {
				switch {
				case i%10 == 3 && round == 2: // every tenth passport gets a wrong third operation
					add(i, 400, next(i, func(c *registry.Content) { c.Seq = 99 }))
				case i%10 == 3 && round > 2:
					add(i, 409, next(i, func(c *registry.Content) { c.Seq = 3 }))
				default:
					add(i, 201, next(i, nil))
				}
			}
			if round == 1 { // a line without an identifier affects no other line
				body.WriteString("\"hello\"\nhello\n\n{}\r\n")
				want = append(want, 400, 400, 400)
				owner = append(owner, -1, -1, -1)
				names = append(names, "", "", "")
			}
		}

		text := bytes.TrimSuffix(body.Bytes(), []byte("\n")) // the last line needs no newline
		a := f.post(wire.PathBatch, wire.TypeNDJSON, text).want(t, http.StatusOK)
		got := ndjson[wire.BatchLine](t, a.body)
		if len(got) != len(want) {
			t.Fatalf("got %d results, want %d", len(got), len(want))
		}

		for i, line := range got {
			ok := want[i] < 400
			rightFields := (line.Problem == nil) == ok && (line.Position != nil) == ok && (line.Index != nil) == ok
			if line.Status != want[i] || line.Op != names[i] || !rightFields {
				t.Errorf("line %d: got %+v %+v, want %d of %s", i, line, line.Problem, want[i], names[i])
			}
			if line.Problem != nil && line.Problem.Type == wire.ProblemBase+"conflict" && owner[i]%10 != 3 {
				t.Errorf("line %d of passport %d has a conflict, want conflicts only after its own failed line", i, owner[i])
			}
		}

		// When the batch is sent again, each accepted operation gets 200 and its original result.
		again := ndjson[wire.BatchLine](t, f.post(wire.PathBatch, wire.TypeNDJSON, text).want(t, 200).body)
		for i, line := range again {
			if want[i] == 201 && (line.Status != 200 || *line.Seq != *got[i].Seq || *line.Position != *got[i].Position) {
				t.Errorf("line %d again: got %+v, want as %+v", i, line, got[i])
			}
		}
	})
}

// The first line identifies its passport, but its signer is not a valid key. The second line is valid, but must be skipped
// because it is for the same passport.
func TestMalformedBatchLineFailsLaterLinesOfSamePassport(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})
		p, _ := f.passport()
		good := p.sign(nil)
		bad, err := jws.Sign(p.rotation[0], "no key", registry.TypOperation, good.Message().Payload())
		if err != nil {
			t.Fatal(err)
		}

		a := f.post(wire.PathBatch, wire.TypeNDJSON, fmt.Appendf(nil, "%q\n%q\n", bad.Compact()+"~", good.Bytes())).want(t, http.StatusOK)
		lines := ndjson[wire.BatchLine](t, a.body)
		if len(lines) != 2 || lines[0].Status != http.StatusBadRequest || lines[1].Status != http.StatusConflict {
			t.Errorf("got %s, want the statuses 400 and 409", a.body)
		}
	})
}

func TestOversizedBatchIsRejected(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})
		post := func(body []byte) answer { return f.post(wire.PathBatch, wire.TypeNDJSON, body) }
		if a := post(nil).want(t, 200); len(a.body) != 0 {
			t.Errorf("empty batch: got %q, want an empty body", a.body)
		}

		// An overlong line, or one line too many, fails the whole batch.
		first := post([]byte(`"`+strings.Repeat("x", wire.MaxBatchLine)+`"`)).problem(t, registry.TooLarge)
		last := post(bytes.Repeat([]byte("1\n"), wire.MaxBatch+1)).problem(t, registry.TooLarge)
		if first.Cause != "" || last.Cause != "outcome-unknown" {
			t.Errorf("got the causes %q and %q, want outcome-unknown only once lines were submitted", first.Cause, last.Cause)
		}
		post(bytes.Repeat([]byte("\n"), wire.MaxBatch+1)).problem(t, registry.TooLarge)
		if got := ndjson[wire.BatchLine](t, post(bytes.Repeat([]byte("1\n\n"), wire.MaxBatch)).want(t, 200).body); len(got) != wire.MaxBatch ||
			got[0].Status != 400 {
			t.Errorf("largest batch: got %d results, want %d with status 400", len(got), wire.MaxBatch)
		}

		// An oversized operation that still fits into a line fails only that line.
		line := `"` + strings.Repeat("x", wire.MaxOperation+1) + "\"\n"
		if got := ndjson[wire.BatchLine](t, post([]byte(line)).want(t, 200).body); len(got) != 1 || got[0].Status != 413 {
			t.Errorf("oversized operation: got %+v, want one line with status 413", got)
		}

		f.post(wire.PathBatch, wire.TypeJSON, nil).want(t, http.StatusUnsupportedMediaType)
		req, err := http.NewRequestWithContext(t.Context(), "POST", f.url+wire.PathBatch, &endlessBody{unit: []byte(line)})
		if err != nil {
			t.Fatal(err)
		}

		req.Header.Set("Content-Type", wire.TypeNDJSON)
		if res, err := f.client.Do(req); err == nil { // an error is fine too: the server may close the connection
			defer res.Body.Close()
			if res.StatusCode != http.StatusRequestEntityTooLarge {
				t.Errorf("endless body: got status %d, want 413", res.StatusCode)
			}
		}
	})
}

// endlessBody is a request body that repeats the same bytes forever.
type endlessBody struct {
	unit []byte
	at   int
}

func (e *endlessBody) Read(p []byte) (int, error) {
	n := copy(p, e.unit[e.at:])
	e.at = (e.at + n) % len(e.unit)
	return n, nil
}

// The list of organisations can be filtered and paged. Of the seven providers here, 0, 2, 4 and 6 are active, and the rest
// pending.
func TestOrganisationListCanBeFilteredAndPaged(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})
		tag := rand.Text()
		var all []registry.ID
		for i := range 7 {
			org := f.organisation(fmt.Sprintf("%s Vault %d", tag, i), "https://v.example/")
			if i%2 == 0 {
				org.accredit(registry.OrgActive)
			}
			all = append(all, org.id)
		}

		// The "list" helper follows all pages of a query, and returns the sorted identifiers.
		list := func(q wire.OrganisationQuery) (ids []registry.ID) {
			for {
				var page wire.OrganisationPage
				decode(t, f.get(q.Path()).want(t, 200).body, &page)
				for _, r := range page.Organisations {
					ids = append(ids, r.ID)
					if r.Organisation == nil || len(r.Record) == 0 {
						t.Fatalf("got %+v, want an organisation with its status and record", r)
					}
				}

				if page.Next == "" {
					slices.Sort(ids)
					return ids
				}
				q.After = page.Next
			}
		}

		slices.Sort(all)
		for name, c := range map[string]struct {
			q    wire.OrganisationQuery
			want int
		}{
			"all":             {wire.OrganisationQuery{}, 7},
			"in pages":        {wire.OrganisationQuery{Limit: 2}, 7},
			"by role":         {wire.OrganisationQuery{Role: registry.RoleProvider, Limit: 3}, 7},
			"by another role": {wire.OrganisationQuery{Role: registry.RoleAttestor}, 0},
			"by name":         {wire.OrganisationQuery{Name: strings.ToLower(tag)}, 7},
			"by whole name":   {wire.OrganisationQuery{Name: tag + " Vault 3"}, 1},
			"by status":       {wire.OrganisationQuery{Status: registry.OrgActive, Limit: 1}, 4},
			"by two":          {wire.OrganisationQuery{Status: registry.OrgPending, Name: tag + " Vault 1"}, 1},
			"by domain":       {wire.OrganisationQuery{Domain: "v.example"}, 0},
		} {
			if got := list(c.q); len(got) != c.want || c.want == 7 && !slices.Equal(got, all) {
				t.Errorf("%s: %d organisations, want %d", name, len(got), c.want)
			}
		}

		// Unknown, repeated and out-of-range parameters are refused.
		for _, q := range []string{
			"role=king", "status=good", "name=", "limit=0", "limit=1001", "limit=x",
			"hello=1", "role=provider&role=provider", "%zz=1", "name=" + strings.Repeat("a", 201),
		} {
			f.get(wire.PathOrganisations+"?"+q).problem(t, registry.Invalid)
		}
	})
}

// Paging through a history yields every operation once, in order. A private strand is disclosed neither in the history nor in the
// record.
func TestPagedHistoryIncludesEachOperationOnce(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})
		provider := f.provider("https://v.example/")
		holder, _ := f.passport(provider)
		granted, err := registry.NewDisclosure(registry.Strand{ID: "secret", Provider: provider.id, Path: "g", Visibility: registry.Granted})
		if err != nil {
			t.Fatal(err)
		}

		holder.update(func(r *registry.Record) { r.Strands = registry.PadStrands([]registry.Digest{granted.Digest}) }, granted)
		for range 3 {
			holder.update(nil)
		}

		// Read the five operations, a creation and four updates, in pages of two.
		var seqs []uint64
		var after *uint64
		for {
			var h wire.History
			a := f.get(wire.HistoryPath(holder.id, after, 2)).want(t, 200)
			decode(t, a.body, &h)
			if strings.Contains(string(a.body), granted.Text) {
				t.Errorf("a granted strand is disclosed: %s", a.body)
			}

			for _, e := range h.Operations {
				seqs = append(seqs, e.Seq)
				op, err := registry.ParseOperation([]byte(e.Operation))
				if err != nil || op.Name != e.Op {
					t.Errorf("operation %d: parse error %v, want an operation named %s", e.Seq, err, e.Op)
				}
			}

			after = h.Next
			if after == nil {
				break
			}
		}

		if !slices.Equal(seqs, []uint64{0, 1, 2, 3, 4}) {
			t.Errorf("the pages have the sequence numbers %v, want 0 to 4", seqs)
		}
		a := f.get(wire.RecordPath(holder.id)).want(t, 200)
		if strings.Contains(string(a.body), "secret") {
			t.Errorf("the record shows a granted strand: %s", a.body)
		}

		// Bad parameters are refused, and so are a malformed, a foreign and an unknown identifier.
		f.get(wire.RecordPath(holder.id)+"/operations?after=x").problem(t, registry.Invalid)
		f.get(wire.RecordPath(holder.id)+"/operations?limit=1001").problem(t, registry.Invalid)
		f.get(wire.RecordPath("hello")+"/operations").problem(t, registry.Invalid)
		f.get(wire.RecordPath("did:dcann:de:"+holder.id[13:])+"/operations").problem(t, registry.Misdirected)
		f.get(wire.RecordPath(holder.id[:17]+registry.ID(strings.Repeat("a", 52)))+"/operations").problem(t, registry.NotFound)
	})
}
