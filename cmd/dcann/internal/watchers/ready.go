package watchers

import (
	"errors"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/dcann/dcann/node/witness"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/audit"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// readiness answers /readyz for a witness or an auditor. It is 503 if the fault is the cosigner's own, and 200 with a
// warning if it is a log's. Anybody may ask, so the answer names no file. It is safe for concurrent use.
type readiness struct {
	mu     sync.Mutex
	logs   []proof.Log      // that are cosigned
	audits map[string]error // the last failure of each audit, by the name in its reports

	probing sync.Mutex // held during a probe of the disk; guards what follows
	probed  time.Time
	disk    error
}

// probeEvery limits the writes that strangers can cause.
const probeEvery = time.Second

func (r *readiness) setLogs(trust *proof.Trust) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.logs = trust.Logs()
}

func (r *readiness) setAudit(name string, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.audits == nil {
		r.audits = map[string]error{}
	}
	r.audits[name] = err
}

// withReady adds /readyz to a handler. warning returns what else is wrong, or "". It can be nil.
func (p *post) withReady(next http.Handler, warning func() string) http.Handler {
	mux := http.NewServeMux()
	mux.Handle("/", next)
	mux.HandleFunc("GET "+wire.PathReady, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Cache-Control", "no-store")
		warnings, err := p.ready()
		if err != nil {
			http.Error(w, "not ready: "+err.Error(), http.StatusServiceUnavailable)
			return
		}
		if warning != nil && warning() != "" {
			warnings = append(warnings, warning())
		}
		fmt.Fprintln(w, strings.Join(append([]string{"ok"}, warnings...), ", but "))
	})
	return mux
}

func (p *post) ready() (warnings []string, _ error) {
	r := &p.readiness
	r.mu.Lock()
	logs, audits := r.logs, maps.Clone(r.audits)
	r.mu.Unlock()
	dirs := []witness.Dir{witness.Dir(p.service.Data)}
	if len(logs) == 0 {
		warnings = append(warnings, "the root zone has no log that this key is to cosign")
	}
	for _, log := range logs {
		dir := witness.Dir(filepath.Join(p.service.Data, wire.OriginHash(log.Origin)))
		if _, forked := dir.Evidence(audit.Fork); forked {
			warnings = append(warnings, "the log "+log.Origin+" has forked, and the evidence is kept")
		}
		dirs = append(dirs, dir)
	}
	if p.probe(dirs) != nil {
		return nil, errors.New("the data directory is full or cannot be written, so nothing new is cosigned: the log says why")
	}
	for _, name := range slices.Sorted(maps.Keys(audits)) {
		switch err := audits[name]; {
		case err == nil:
		case errors.Is(err, registry.Unavailable):
			warnings = append(warnings, name+" does not serve its log now")
		case errors.Is(err, registry.Unverifiable):
			warnings = append(warnings, name+" fails the audit: the auditor's output says why")
		case errors.Is(err, audit.ErrUnknownType):
			warnings = append(warnings, name+" runs a later release: upgrade the auditor")
		default:
			return nil, errors.New("the auditor cannot use its files for " + name + ": its output says why")
		}
	}
	return warnings, nil
}

// probe writes a file into each directory, unless it has just done so. It logs the first failure of a series.
func (p *post) probe(dirs []witness.Dir) error {
	r := &p.readiness
	r.probing.Lock()
	defer r.probing.Unlock()
	if time.Since(r.probed) < probeEvery {
		return r.disk
	}
	var err error
	for _, dir := range dirs {
		path := dir.File("probe")
		err = os.WriteFile(path, make([]byte, 4096), 0o600)
		if _ = os.Remove(path); err != nil {
			break
		}
	}
	if err != nil && r.disk == nil {
		p.log.Error("the data directory cannot be written", "error", err)
	}
	r.probed, r.disk = time.Now(), err
	return err
}
