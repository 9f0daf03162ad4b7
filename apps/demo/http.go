package demo

import (
	"bytes"
	"context"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/registry/wire"
)

// story is the state that the scenes of the long story share: the people and organisations so far, and the
// connection to the registry. It uses plain HTTP, like the curl commands that it prints.
type story struct {
	out     io.Writer
	fleet   *fleet
	asked   int    // index of the node that was asked last
	dir     string // for keys and signed operations
	country registry.Country
	now     func() time.Time
	http    http.Client

	number int // of the current scene
	files  int // signed objects written so far
	title  string
	last   []byte // the last answer, quoted in the error if it is not as expected

	accreditation      jws.PrivateKey
	keys               map[string]jws.PrivateKey
	vault, alice       *registry.Record
	provider, passport registry.ID
	strand             registry.Disclosure
	theft, recovery    registry.OpID
	killed             *process
	second, resolver   *process
	bob                registry.ID
	index              string // Dcann-Index of the last write
}

// maxAnswer limits how much is read of an answer, in bytes.
const maxAnswer = 1 << 20

// newStory begins a story in a new directory under data, where earlier stories may have theirs.
func newStory(nodes *fleet, data string) (*story, error) {
	s := &story{
		out: nodes.Stdout, fleet: nodes, country: node.DefaultDevCountry, now: nodes.Now,
		keys: map[string]jws.PrivateKey{}, http: http.Client{Timeout: 10 * time.Second},
	}
	accreditation, err := nodes.ReadKey(filepath.Join(nodes.dir, node.AccreditationFile))
	if err != nil {
		return nil, err
	}
	s.accreditation = accreditation
	s.dir, err = newDir(data, "story")
	return s, err
}

func (s *story) begin(title string) {
	s.number++
	s.title = title
	fmt.Fprintf(s.out, "\n%d. %s%s\n", s.number, strings.ToUpper(title[:1]), title[1:])
}

func (s *story) tell(text string) {
	fmt.Fprintf(s.out, "   %s\n", strings.ReplaceAll(text, "\n", "\n   "))
}

// key makes a key and writes it to a file, so that the reader can use it afterwards.
func (s *story) key(name string) (jws.PrivateKey, error) {
	key, err := jws.GenerateKey(jws.Ed25519)
	if err != nil {
		return key, err
	}
	s.keys[name] = key
	return key, wallet.CreateKey(filepath.Join(s.dir, name+".pem"), key)
}

// operation signs and sends an operation, and expects the HTTP status want.
func (s *story) operation(ctx context.Context, name string, key jws.PrivateKey, c registry.Content, want int, disclosures ...registry.Disclosure) (*registry.Operation, error) {
	c.Iat = s.now().Unix()
	op, err := c.Sign(key, disclosures...)
	if err != nil {
		return nil, err
	}
	return op, s.post(ctx, name, wire.PathOperations, wire.TypeOperation, string(op.Bytes()), want)
}

// post sends a signed object. It also writes the object to a file, so that the printed curl command works.
func (s *story) post(ctx context.Context, name, path, typ, text string, want int) error {
	s.files++
	file := filepath.Join(s.dir, fmt.Sprintf("%02d-%s", s.files, name))
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		return err
	}

	ask := request{
		method: http.MethodPost, path: path, header: "Content-Type", media: typ, body: text,
		curl: fmt.Sprintf("curl -s -H 'Content-Type: %s' --data-binary @%s", typ, file),
	}
	return s.ask(ctx, ask, want, nil, "id", "op", "seq", "position", "title", "detail", "status")
}

// record fetches a record and prints the members that pick names.
func (s *story) record(ctx context.Context, id registry.ID, pick ...string) (wire.Record, error) {
	var r wire.Record
	err := s.get(ctx, wire.RecordPath(id), wire.TypeJSON, http.StatusOK, &r, pick...)
	return r, err
}

// get sends a GET request and decodes the answer into v.
func (s *story) get(ctx context.Context, path, accept string, want int, v any, pick ...string) error {
	if s.index != "" { // the answering node must have seen the story's own writes
		separator := "?"
		if strings.Contains(path, "?") {
			separator = "&"
		}
		path += separator + wire.ParamMinIndex + "=" + s.index
	}
	return s.ask(ctx, request{method: http.MethodGet, path: path, header: "Accept", media: accept, curl: "curl -s"}, want, v, pick...)
}

func (s *story) ask(ctx context.Context, r request, want int, v any, pick ...string) error {
	status, tries, err := s.exchange(ctx, r)
	if err != nil {
		return err
	}

	text := fmt.Sprintf("%d %s", status, http.StatusText(status))
	s.show(text, pick)

	if tries > 1 && want == http.StatusCreated && status == http.StatusOK {
		want = status // an earlier try succeeded, but its answer was lost
	}
	if err := s.expect(status == want, fmt.Sprintf("HTTP status %d, got %s", want, text)); err != nil {
		return err
	}

	if v == nil {
		return nil
	}
	return wire.Decode(s.last, v)
}

// expect returns an error unless ok. With it, each scene verifies what it claims.
func (s *story) expect(ok bool, what string) error {
	if ok {
		return nil
	}
	return fmt.Errorf("the demo expected %s, but the registry answered %s", what, bytes.TrimSpace(s.last))
}

// show prints the status and the picked members of the last answer. Long strings are shortened.
func (s *story) show(status string, pick []string) {
	var answer any
	if err := json.Unmarshal(s.last, &answer); err != nil {
		fmt.Fprintf(s.out, "   %s\n   %.200s\n", status, s.last)
		return
	}

	text, err := json.Marshal(shorten(answer, pick), json.Deterministic(true), jsontext.WithIndentPrefix("   "), jsontext.WithIndent("  "))
	if err != nil {
		return
	}
	fmt.Fprintf(s.out, "   %s\n   %s\n", status, text)
}

// shorten returns the members of v that pick names by their paths, such as didDocument.service, or all
// members if pick is empty. It cuts long lists after the first items, and shortens long names to the part
// that tells them apart.
func shorten(v any, pick []string) any {
	switch v := v.(type) {
	case map[string]any:
		short := make(map[string]any, len(v))
		for name, member := range v {
			if inside, ok := picked(pick, name); ok {
				short[name] = shorten(member, inside)
			}
		}
		return short
	case []any:
		const most = 4
		short := make([]any, 0, len(v))
		for _, item := range v[:min(len(v), most)] {
			short = append(short, shorten(item, pick))
		}
		if len(v) > most {
			short = append(short, fmt.Sprintf("… and %d more", len(v)-most))
		}
		return short
	case string:
		const most = 46
		if len(v) > most && !strings.HasPrefix(v, "http") && !strings.Contains(v, " ") {
			return v[:20] + "…" + v[len(v)-6:]
		}
	}
	return v
}

// picked reports whether pick names a member, and returns the paths that pick names inside of it.
func picked(pick []string, name string) (inside []string, ok bool) {
	if len(pick) == 0 {
		return nil, true
	}
	for _, p := range pick {
		head, rest, deeper := strings.Cut(p, ".")
		if head != name {
			continue
		}
		ok = true
		if deeper {
			inside = append(inside, rest)
		}
	}
	return inside, ok
}
