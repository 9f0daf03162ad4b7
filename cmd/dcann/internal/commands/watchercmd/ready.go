package watchercmd

import (
	"cmp"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/dcann/dcann/federation/auditor"
	"github.com/dcann/dcann/federation/witness"
	"github.com/dcann/dcann/internal/errtext"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/audit"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// readiness answers /readyz for a witness or an auditor. It is 503 if the fault is the cosigner's own, and 200 with a
// warning if it is a log's. Anybody may ask, so the answer names no file. It is safe for concurrent use.
type readiness struct {
	isAuditor bool // set before the server starts

	mu     sync.Mutex
	logs   []proof.Log                    // that are cosigned
	audits map[registry.Country]lastAudit // "" for an auditor of one registry

	progress map[registry.Country]func() auditor.Progress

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

// watch adds the auditor of a country.
func (r *readiness) watch(country registry.Country, progress func() auditor.Progress) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.progress == nil {
		r.progress = map[registry.Country]func() auditor.Progress{}
	}
	r.progress[country] = progress
}

// lastAudit is how the last audit of a log has ended.
type lastAudit struct {
	cause string // of its failure, or ""
	err   error
	lost  map[registry.EntryType]int64 // by the last restore

	progress auditor.Progress // at present; set by lastAudits
}

func (r *readiness) setAudit(country registry.Country, a lastAudit) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.audits == nil {
		r.audits = map[registry.Country]lastAudit{}
	}
	r.audits[country] = a
}

// lastAudits returns the last audit of each log. Confirming a suspicion can take hours, so it counts as a result meanwhile.
func (r *readiness) lastAudits() map[registry.Country]lastAudit {
	r.mu.Lock()
	defer r.mu.Unlock()
	audits := map[registry.Country]lastAudit{}
	maps.Copy(audits, r.audits)

	for country, progress := range r.progress {
		a, ended := audits[country]
		a.progress = progress()
		if a.progress.Activity == auditor.Confirming && a.cause != ownFiles {
			a.cause = suspected
			ended = true
		}
		if ended {
			audits[country] = a
		}
	}
	return audits
}

func (p *cosigning) ready() (warnings []string, _ error) {
	r := &p.readiness
	r.mu.Lock()
	logs := r.logs
	r.mu.Unlock()
	audits := r.lastAudits()

	dirs := []witness.Dir{witness.Dir(p.Service.Data)}
	for _, log := range logs {
		dir := witness.Dir(filepath.Join(p.Service.Data, wire.OriginHash(log.Origin)))
		if _, forked := dir.Evidence(audit.Fork); forked {
			warnings = append(warnings, "the log "+log.Origin+" has forked, and the evidence is kept")
		}
		dirs = append(dirs, dir)
	}
	if err := p.probe(dirs); err != nil {
		return nil, errors.New("the data directory is full or cannot be written, so nothing new is cosigned: " + errtext.CauseOrLog(err))
	}

	if r.isAuditor && (awaitsFirstAudit(logs, audits) || isRebuilding(audits)) {
		warnings = append(warnings, "the auditor is still replaying a log, and does not cosign it yet")
	}

	for _, country := range slices.Sorted(maps.Keys(audits)) {
		name := "the registry"
		if country != "" {
			name = "country " + string(country)
		}
		why := errtext.CauseSuffix(audits[country].err)
		switch audits[country].cause {
		case unreachable:
			warnings = append(warnings, name+" does not serve its log now"+why)
		case brokenRules:
			warnings = append(warnings, name+" fails the audit: the auditor's output says why")
		case suspected:
			warnings = append(warnings, name+" seems to break a rule: the auditor is replaying its log to confirm that, "+
				"and does not cosign it meanwhile")
		case laterRelease:
			warnings = append(warnings, name+" runs a later release: upgrade the auditor")
		case ownFiles:
			return nil, errors.New("the auditor cannot use its files for " + name + cmp.Or(why, ": its output says why"))
		}
	}
	return warnings, nil
}

// awaitsFirstAudit reports whether one of the logs has had no audit since the start. A rolling upgrade waits for that audit.
func awaitsFirstAudit(logs []proof.Log, audits map[registry.Country]lastAudit) bool {
	if _, ofOnlyRegistry := audits[""]; ofOnlyRegistry {
		return false
	}
	return slices.ContainsFunc(logs, func(log proof.Log) bool {
		_, audited := audits[log.Country]
		return !audited
	})
}

// isRebuilding reports whether an auditor rebuilds a damaged state, or rewinds one after a restore.
func isRebuilding(audits map[registry.Country]lastAudit) bool {
	for _, a := range audits {
		if a.progress.Activity == auditor.Replaying {
			return true
		}
	}
	return false
}

// probe writes a file into each directory, unless it has just done so. It logs the first failure of a series.
func (p *cosigning) probe(dirs []witness.Dir) error {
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
		_ = os.Remove(path)
		if err != nil {
			break
		}
	}

	if err != nil && r.disk == nil {
		p.Log.Error("the data directory cannot be written", "error", err)
	}
	r.probed = time.Now()
	r.disk = err
	return err
}
