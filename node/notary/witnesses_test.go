package notary

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/dcann/dcann/node/witness"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/scripts/lies/rogue"
)

// oneWitness returns Witnesses whose quorum is one server.
func oneWitness(t *testing.T, r *rogue.Registry) (*Witnesses, *witness.Cosigner, *rogue.Node) {
	c, server := rogue.Must(witness.NewCosigner("witness.example", rogue.NewKey())), rogue.NewNode()
	ws := NewWitnesses(rogue.Must(proof.ParseTrust(fmt.Appendf(nil, "log %s\nwitness w %s %s\nquorum w",
		r.Key(), c.Key(), server.URL))), nil, func(string) {})
	t.Cleanup(func() { ws.Close(); server.Close() })
	return ws, c, server
}

// One wrong line in a published checkpoint would make clients refuse all of it.
func TestOnlyAGoodCosignatureIsTaken(t *testing.T) {
	t.Parallel()
	r := rogue.New()
	ws, c, server := oneWitness(t, r)
	v := r.Seal()
	good := rogue.Must(c.Cosign(v.Note, v.Time))
	for answer, want := range map[string]string{
		good + good + "— other AAAAAAAA\n":               good,
		rogue.Must(c.Cosign("other."+v.Note, v.Time)):    "",
		"\n" + rogue.Must(c.Cosign(v.Note+"\n", v.Time)): "",
		strings.Repeat(good, 2000):                       "",
		"":                                               "",
	} {
		server.Answer(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, answer) })
		ws.asked["w"].size = 0
		if s, err := ws.cosign(t.Context(), ws.trust.Witnesses("")[0], v.Checkpoint, roots{}); s.line != want ||
			(err == nil) != (want != "") {
			t.Errorf("of %.300q, %q is taken: %v", answer, s.line, err)
		}
	}
}

func TestWhatAWitnessMaySayWhenConsulted(t *testing.T) {
	t.Parallel()
	r := rogue.New()
	published := r.Seal()
	lost := r.Fork()
	lost.Grow(3)
	r.Grow(20)
	q := Consultation{Next: r.Seal().Checkpoint, Inherited: 8, Published: published.Note, Keys: []string{r.Key()},
		Log: roots{7: published.Root}}
	for name, c := range map[string]struct {
		get, post  int
		body, want string
	}{
		"it shows what was published":   {200, 0, published.Note, ""},
		"it shows what was lost":        {200, 0, lost.Seal().Note, ErrAhead.Error()},
		"it shows a forgery":            {200, 0, rogue.New().Seal().Note, "too few"},
		"it tells only its size":        {405, 409, "7\n", ""},
		"its size was passed meanwhile": {404, 409, "11\n", "too few"},
		"it does not know the log":      {404, 404, "", "too few"},
		"it finds the seal too old":     {404, 422, "", ""},
	} {
		ws, _, server := oneWitness(t, r)
		server.Answer(func(w http.ResponseWriter, r *http.Request) {
			w.WriteHeader(map[string]int{"GET": c.get, "POST": c.post}[r.Method])
			fmt.Fprint(w, c.body)
		})
		if err := ws.Consult(t.Context(), q); (err == nil) != (c.want == "") || !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s: %v: expected %q", name, err, c.want)
		}
	}
}
