package node

import (
	"cmp"
	"io"
	"net/http"
	"regexp"
	"strconv"
	"time"

	"github.com/dcann/dcann/internal/backups/lastbackup"
	"github.com/dcann/dcann/internal/service"
	"github.com/dcann/dcann/registry/wire"
)

// adminChanges mounts the routes of dcann backup --changes.
func (n *Node) adminChanges(mux *http.ServeMux) {
	mux.Handle("GET "+wire.PathChanges, n.adminHandler(n.changes))
	mux.HandleFunc("POST "+wire.PathChanges+lastbackup.ReportPath, func(w http.ResponseWriter, r *http.Request) {
		n.respond(w, r, nil, n.lastChanges.Set(time.Now()))
	})

	mux.Handle("POST "+wire.PathBackup+lastbackup.ComparePath, n.adminHandler(n.compareWithBackups))
	mux.HandleFunc("GET "+wire.PathBackup+lastbackup.ManifestPath, n.listBackupFiles)
	mux.HandleFunc("POST "+wire.PathBackup+lastbackup.ManifestPath, func(w http.ResponseWriter, r *http.Request) {
		n.respond(w, r, nil, n.addBackupFile(r))
	})
}

func (n *Node) compareWithBackups(s *session, w http.ResponseWriter, r *http.Request) {
	s.cluster.CompareWithBackups(n.backupFiles.Unknown(r.URL.Query()["file"]))
	n.respond(w, r, n.runs.Comparison(), nil)
}

func (n *Node) listBackupFiles(w http.ResponseWriter, r *http.Request) {
	text, err := n.backupFiles.Text()
	if err != nil {
		n.respond(w, r, nil, err)
		return
	}

	w.Header().Set("Content-Type", "text/plain")
	_, _ = w.Write(text) // the caller notices a broken connection
}

var backupFileName = regexp.MustCompile(`^[\w.-]{1,255}$`)

func (n *Node) addBackupFile(r *http.Request) error {
	name := r.URL.Query().Get("name")
	if !backupFileName.MatchString(name) {
		return invalid("the parameter 'name' is %.30q: expected the name of a backup or a change file", name)
	}
	size, err := numberParam(r, "size")
	if err != nil {
		return err
	}

	service.NoteCall(r, "file", name)
	return n.backupFiles.Add(name, size)
}

// changes streams a change file. If that fails halfway, it aborts the connection.
func (n *Node) changes(s *session, w http.ResponseWriter, r *http.Request) {
	after, afterErr := numberParam(r, "after")
	term, termErr := numberParam(r, "term")
	if err := cmp.Or(afterErr, termErr); err != nil {
		n.respond(w, r, nil, err)
		return
	}
	service.NoteCall(r, "after", after)

	w.Header().Set("Content-Type", "application/octet-stream")
	body := &startedWriter{next: backupWriter(w, r)}
	err := s.cluster.WriteChanges(r.Context(), body, after, term)
	if err == nil {
		return
	}

	if body.started {
		service.NoteFailure(r, err)
		panic(http.ErrAbortHandler)
	}
	n.respond(w, r, nil, err)
}

// numberParam parses a query parameter whose default is 0.
func numberParam(r *http.Request, name string) (uint64, error) {
	given := cmp.Or(r.URL.Query().Get(name), "0")
	number, err := strconv.ParseUint(given, 10, 64)
	if err != nil {
		return 0, invalid("the parameter '%s' is %.30q: expected a number", name, given)
	}
	return number, nil
}

// startedWriter notes whether anything was written.
type startedWriter struct {
	next    io.Writer
	started bool
}

func (w *startedWriter) Write(p []byte) (int, error) {
	w.started = true
	return w.next.Write(p)
}
