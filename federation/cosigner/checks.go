package cosigner

import (
	"cmp"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/dcann/dcann/federation/auditor"
	"github.com/dcann/dcann/federation/witness"
	"github.com/dcann/dcann/federation/zonewatch"
	"github.com/dcann/dcann/internal/errtext"
	"github.com/dcann/dcann/internal/readiness"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/audit"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// watchedLogs holds the per-log status that a witness or an auditor reports in its readiness checks and metrics. It is safe for
// concurrent use.
type watchedLogs struct {
	isAuditor bool // set before the server starts

	mu     sync.Mutex
	logs   []proof.Log                    // the logs being cosigned
	audits map[registry.Country]lastAudit // the key is "" when auditing a single registry

	progress map[registry.Country]func() auditor.AuditProgress

	probing sync.Mutex // held while probing the disk; guards the fields below
	probed  time.Time
	disk    error
}

// probeEvery is the minimum interval between disk probes. It limits the writes that unauthenticated readiness requests can cause.
const probeEvery = time.Second

func (r *watchedLogs) setLogs(trust *proof.Trust) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.logs = trust.Logs()
}

// The method watch registers the progress function of a country's auditor.
func (r *watchedLogs) watch(country registry.Country, progress func() auditor.AuditProgress) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.progress == nil {
		r.progress = map[registry.Country]func() auditor.AuditProgress{}
	}
	r.progress[country] = progress
}

// lastAudit is the result of the most recent audit of a log.
type lastAudit struct {
	cause string // why the audit failed (see causeOf), or ""
	err   error
	lost  map[registry.EntryType]int64 // entries lost in the last restore

	progress auditor.AuditProgress // current progress; filled in by lastAudits
}

func (r *watchedLogs) setAudit(country registry.Country, a lastAudit) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.audits == nil {
		r.audits = map[registry.Country]lastAudit{}
	}
	r.audits[country] = a
}

// lastAudits returns the most recent audit result for each country. While an auditor confirms a suspected rule violation, its
// result has the cause "suspicion". Confirming can take hours.
func (r *watchedLogs) lastAudits() map[registry.Country]lastAudit {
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

// The method checks returns the readiness checks of a witness or an auditor. Local faults are failures, and problems with a
// watched log are only warnings. The messages contain no file paths.
func (p *cosigning) checks() readiness.CheckList {
	r := &p.watched
	r.mu.Lock()
	logs := r.logs
	r.mu.Unlock()
	audits := r.lastAudits()

	var forks []string
	dirs := []witness.LogDir{witness.LogDir(p.Data)}
	for _, log := range logs {
		dir := witness.LogDir(filepath.Join(p.Data, wire.OriginHash(log.Origin)))
		if _, forked := dir.FindEvidence(audit.Fork); forked {
			forks = append(forks, "the log "+log.Origin+" has forked, and the evidence is kept")
		}
		dirs = append(dirs, dir)
	}
	diskErr := p.probe(dirs)
	refused := *cmp.Or(p.refused.Load(), new(error))

	z := cmp.Or(p.following, new(zoneWitness))
	var noZone error
	if z.follower != nil && z.assigned.Load() == nil {
		noZone = zonewatch.AppendRefreshWarnings(z.follower, errNoZone)
	}

	list := append(zonewatch.ReadinessChecks(z.follower, time.Now()),
		readiness.Fail.NewCheck("zone", noZone),
		readiness.Warn.NewConditionalCheck("zone-key", z.unused.Load(), unusedKey),
		readiness.Fail.NewConditionalCheck("disk", diskErr != nil,
			"the data directory is full or cannot be written, so nothing new is cosigned: "+errtext.PublicCauseOrLogHint(diskErr)),
		readiness.Warn.NewCheckFromMessages("fork", forks...),
		readiness.Warn.NewConditionalCheck("trust-logs", refused != nil, "the logs of the new trust file cannot be cosigned: "+errtext.PublicCauseOrLogHint(refused)),
		readiness.Warn.NewCheckFromMessages("trust", p.TrustFile.Warnings("trust")...))
	if !r.isAuditor {
		return list
	}
	return append(list,
		readiness.Warn.NewConditionalCheck("replay", awaitsFirstAudit(logs, audits) || isRebuilding(audits),
			"the auditor is still replaying a log, and does not cosign it yet"),
		readiness.Warn.NewCheckFromMessages("audit", describeAudits(audits, unreachable, brokenRules, suspected, laterRelease)...),
		readiness.Fail.NewCheckFromMessages("audit-files", describeAudits(audits, ownFiles)...))
}

// describeAudits returns a sentence for each audit that has failed with one of the causes.
func describeAudits(audits map[registry.Country]lastAudit, causes ...string) (texts []string) {
	for _, country := range slices.Sorted(maps.Keys(audits)) {
		if a := audits[country]; slices.Contains(causes, a.cause) {
			texts = append(texts, a.describe(country))
		}
	}
	return texts
}

func (a lastAudit) describe(country registry.Country) string {
	name := "the registry"
	if country != "" {
		name = "country " + string(country)
	}
	switch a.cause {
	case unreachable:
		return name + " does not serve its log now" + errtext.PublicCauseSuffix(a.err)
	case brokenRules:
		return name + " fails the audit: the auditor's output says why"
	case suspected:
		return name + " seems to break a rule: the auditor is replaying its log to confirm that, and does not cosign it meanwhile"
	case laterRelease:
		return name + " runs a later release: upgrade the auditor"
	}
	return "the auditor cannot use its files for " + name + cmp.Or(errtext.PublicCauseSuffix(a.err), ": its output says why")
}

// awaitsFirstAudit reports whether any of the logs has not been audited since startup. A rolling upgrade waits for that first
// audit.
func awaitsFirstAudit(logs []proof.Log, audits map[registry.Country]lastAudit) bool {
	if _, ofOnlyRegistry := audits[""]; ofOnlyRegistry {
		return false
	}
	return slices.ContainsFunc(logs, func(log proof.Log) bool {
		_, audited := audits[log.Country]
		return !audited
	})
}

// isRebuilding reports whether any auditor is rebuilding a damaged state, or rewinding its state after a restore.
func isRebuilding(audits map[registry.Country]lastAudit) bool {
	for _, a := range audits {
		if a.progress.Activity == auditor.Replaying {
			return true
		}
	}
	return false
}

// The method probe creates a file in each directory, to check that the directory is writable. If the last probe was less than
// probeEvery ago, the method returns the cached result. It logs only the first of consecutive failures.
func (p *cosigning) probe(dirs []witness.LogDir) error {
	r := &p.watched
	r.probing.Lock()
	defer r.probing.Unlock()
	if time.Since(r.probed) < probeEvery {
		return r.disk
	}

	var err error
	for _, dir := range dirs {
		path := dir.FilePath("probe")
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
