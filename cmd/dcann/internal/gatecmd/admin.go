package gatecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/go-json-experiment/json"

	"github.com/dcann/dcann/cmd/dcann/internal/server"
	"github.com/dcann/dcann/internal/plumbing/service"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/gate"
)

// The calls at the operator's socket. Each is a POST of a call as JSON. A refusal is a line of text.
const (
	pathInvite      = "/v1/invite"
	pathPlaces      = "/v1/places" // answers with one gate.PlaceInfo on each line
	pathAddPlace    = "/v1/places/add"
	pathRemovePlace = "/v1/places/remove"
	pathBlock       = "/v1/block"
	pathRemoveFile  = "/v1/files/remove"
	pathDamaged     = "/v1/files/damaged" // answers with an array of gate.DamagedFile
	pathUpgrade     = "/v1/upgrade"
	pathBackup      = "/v1/backup"
)

// trailerError has the text of a failure that came after the first byte of an answer.
const trailerError = "Dcann-Error"

// readerPatience is how long the reader of an answer may pause. A backup holds a snapshot of the store meanwhile.
const readerPatience = 2 * time.Minute

// call has the arguments of all calls. Each call reads those that it needs.
type call struct {
	Passport     registry.ID `json:"passport,omitzero"`
	ID           string      `json:"id,omitzero"`
	Path         string      `json:"path,omitzero"`
	ValidSeconds int64       `json:"validSeconds,omitzero"`
	Gone         bool        `json:"gone,omitzero"`
	Blocked      bool        `json:"blocked,omitzero"`
	WithoutFiles bool        `json:"withoutFiles,omitzero"`
	Scrub        bool        `json:"scrub,omitzero"`
}

// invitation is the answer to pathInvite.
type invitation struct {
	Code  string    `json:"code"`
	Until time.Time `json:"until"`
}

// adminHandler answers the provider's calls. Whoever can open the socket may make all of them.
func adminHandler(g *gate.Gate) http.Handler {
	mux := http.NewServeMux()
	route := func(path string, do func(context.Context, call, io.Writer) error) {
		mux.HandleFunc("POST "+path, func(w http.ResponseWriter, r *http.Request) { answer(w, r, do) })
	}
	change := func(path string, do func(context.Context, call) error) {
		route(path, func(ctx context.Context, c call, w io.Writer) error {
			if err := do(ctx, c); err != nil {
				return err
			}
			return json.MarshalWrite(w, c)
		})
	}
	change(pathAddPlace, func(ctx context.Context, c call) error { return g.AddPlace(ctx, c.Passport, c.ID, c.Path) })
	change(pathRemovePlace, func(ctx context.Context, c call) error { return g.RemovePlace(ctx, c.Path) })
	change(pathBlock, func(ctx context.Context, c call) error { return g.Block(ctx, c.Passport, c.Blocked) })
	change(pathRemoveFile, func(ctx context.Context, c call) error { return g.RemoveFile(ctx, c.Path) })
	change(pathUpgrade, func(ctx context.Context, _ call) error { return g.Upgrade(ctx) })
	route(pathInvite, func(ctx context.Context, c call, w io.Writer) error {
		valid := time.Duration(c.ValidSeconds) * time.Second
		code, err := g.Invite(ctx, valid)
		if err != nil {
			return err
		}
		return json.MarshalWrite(w, invitation{code, time.Now().Add(valid).UTC().Truncate(time.Second)})
	})
	route(pathPlaces, func(ctx context.Context, c call, w io.Writer) error {
		return g.Places(ctx, gate.PlaceFilter{Passport: c.Passport, Gone: c.Gone}, func(p gate.PlaceInfo) error {
			line, err := json.Marshal(p)
			if err == nil {
				_, err = w.Write(append(line, '\n'))
			}
			return err
		})
	})
	route(pathDamaged, func(ctx context.Context, c call, w io.Writer) error { return listDamaged(ctx, g, c.Scrub, w) })
	route(pathBackup, func(ctx context.Context, c call, w io.Writer) error { return g.Backup(ctx, w, !c.WithoutFiles) })
	return mux
}

// answer reads a call, and passes it to do, which writes the answer.
func answer(w http.ResponseWriter, r *http.Request, do func(context.Context, call, io.Writer) error) {
	var c call
	if err := json.UnmarshalRead(io.LimitReader(r.Body, 64<<10), &c, json.RejectUnknownMembers(true)); err != nil {
		server.Text(w, http.StatusBadRequest, "the gate does not understand this call: use the dcann that runs it: "+err.Error())
		return
	}
	logged := c
	if r.URL.Path == pathRemoveFile {
		logged.Path = "" // no name of a file gets into the log
	}
	arguments, _ := json.Marshal(logged) // it was decoded from JSON
	service.NoteCall(r, "arguments", fmt.Sprintf("%.500s", arguments))
	out := &answerWriter{w: w}
	_ = http.NewResponseController(w).SetWriteDeadline(time.Time{}) // a call may take long before its first byte
	w.Header().Set("Trailer", trailerError)
	err := do(r.Context(), c, out)
	if err == nil {
		return
	}
	reason := grant.ReasonOf(err)
	if reason == "" {
		service.NoteFailure(r, err)
	} else {
		service.NoteFailure(r, errors.New(string(reason))) // the text of a refusal can name a file
	}
	if out.begun {
		w.Header().Set(trailerError, strings.Join(strings.Fields(err.Error()), " "))
		return
	}
	server.Text(w, vault.StatusOf(cmp.Or(reason, vault.Internal)), err.Error())
}

// answerWriter gives each write its own deadline.
type answerWriter struct {
	w     http.ResponseWriter
	begun bool
}

func (a *answerWriter) Write(p []byte) (int, error) {
	a.begun = true
	connection := http.NewResponseController(a.w)
	_ = connection.SetWriteDeadline(time.Now().Add(readerPatience)) // after an error, the write fails too
	n, err := a.w.Write(p)
	_ = connection.SetWriteDeadline(time.Time{})
	return n, err
}
