package cosigner

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/federation/auditor"
	"github.com/dcann/dcann/federation/witness"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/server"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/audit"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/proof"
)

// AuditEnv holds the settings and dependencies of an auditor server.
type AuditEnv struct {
	Env
	Say     func(format string, args ...any) // reports progress and findings; it must be safe for concurrent use
	Timeout time.Duration                    // the timeout for each request to a node
	Retry   time.Duration                    // how long to retry an unavailable node; ignored if the auditor cosigns
}

// AuditTarget identifies the registry to audit, for an auditor that uses a trust file instead of the root zone.
type AuditTarget struct {
	URLs      string // comma-separated URLs of the registry's nodes
	Transport http.RoundTripper
	Once      bool // stop after auditing the published log, or at the first error
}

// OpenAuditor sets up the audit of a single registry, and returns it with the server that runs it. env.TrustFile must be set.
func OpenAuditor(env AuditEnv, target AuditTarget) (*AuditRunner, *server.Parts, error) {
	p := &cosigning{Env: env.Env, trust: env.TrustFile.Value()}
	p.watched.isAuditor = true

	a := &AuditRunner{server: p, env: env, once: target.Once}
	nodes, err := a.nodes(target.URLs, target.Transport)
	if err != nil {
		return nil, nil, err
	}
	a.auditor = p.newAuditor(p.trust, nodes)
	p.watched.watch("", a.auditor.Progress)

	parts := new(server.Parts)
	var w *witness.Witness
	if p.Cosigner != nil {
		if w, parts, err = p.open(witness.Config{Trust: p.trust, Approve: a.auditor.AuditCheckpoint}); err != nil {
			return nil, nil, err
		}
	}
	a.useTrust = func(trust *proof.Trust) error {
		a.auditor.SetTrustAndNodes(trust, nodes)
		if w == nil {
			return nil
		}
		return w.SetTrust(trust)
	}
	parts.Run = a.run
	parts.Close = a.auditor.Close
	return a, parts, nil
}

func (p *cosigning) newAuditor(trust *proof.Trust, nodes []*client.Client) *auditor.Auditor {
	return auditor.New(auditor.Config{Data: p.Data, Trust: trust, Nodes: nodes, Now: p.Now, Log: p.Log, Budget: &p.budget})
}

// AuditRunner runs an auditor.Auditor continuously against one registry, and reports its progress.
type AuditRunner struct {
	server  *cosigning
	env     AuditEnv
	country registry.Country // set only when auditing under a root zone
	once    bool
	auditor *auditor.Auditor
	trouble atomic.Pointer[string] // error text of the last attempt; nil if it succeeded

	useTrust func(*proof.Trust) error // applies a reloaded trust file; nil under a root zone

	// The fields below are used only by the goroutine that runs AuditRunner.follow.
	compared string              // origin of the last log that reportLoss has checked
	loss     auditor.LostEntries // the entries lost in the restore that began that log
}

const (
	pollEvery   = time.Second
	reportEvery = time.Minute
)

// The method nodes returns a client for each URL in a comma-separated list.
func (a *AuditRunner) nodes(urls string, transport http.RoundTripper) (nodes []*client.Client, err error) {
	// Retry, because downloading a long log exceeds a node's per-second rate limit.
	o := client.Options{Transport: transport, Timeout: a.env.Timeout, Retry: 1500 * time.Millisecond}
	// An auditor that cosigns must give up quickly, because the node may be waiting for its cosignature. Any other auditor may
	// retry for longer.
	if a.env.Cosigner == nil {
		o.Retry = max(o.Retry, a.env.Retry)
	}
	if strings.Contains(urls, ",") { // move on to another node quickly, so that a hung node does not delay checkpoints
		o.Timeout = min(a.env.Timeout, 3*time.Second)
	}

	for url := range strings.SplitSeq(urls, ",") {
		node, err := client.New(url, o)
		if err != nil {
			return nil, errtag.Usage(err)
		}
		nodes = append(nodes, node)
	}
	return nodes, nil
}

// The method run audits the registry until ctx is done or a permanent error occurs, and reports progress regularly.
func (a *AuditRunner) run(ctx context.Context) error {
	reporting, end := context.WithCancel(ctx)
	var work sync.WaitGroup
	work.Go(func() { a.reportRegularly(reporting) })
	if a.useTrust != nil {
		work.Go(func() { a.server.followTrust(reporting, a.useTrust) })
	}
	err := a.follow(ctx)
	end()
	work.Wait()
	switch {
	case ctx.Err() != nil && a.once:
		return registry.Errorf(registry.Unavailable, "interrupted: %s", a.Summary())
	case ctx.Err() == nil && err != nil:
		return err
	}
	return nil
}

// The method follow polls the registry, and audits each published checkpoint. It returns when ctx ends or an error is permanent.
// If a.once is set, it returns after one attempt.
func (a *AuditRunner) follow(ctx context.Context) error {
	for first := true; ; first = false {
		err := a.auditor.AuditPublishedCheckpoints(ctx)
		if err == nil {
			a.reportLoss(ctx)
		}
		if err == nil && !a.once {
			err = a.auditor.RecheckStoredLeaves(ctx)
		}

		finding, found := errors.AsType[*auditor.MisbehaviourError](err)
		if found && finding.Evidence != "" {
			err = fmt.Errorf("%w. Anybody with the trust file can verify this finding by running: dcann evidence %s",
				err, finding.Evidence)
		}

		final := found && finding.Final || errors.Is(err, audit.ErrUnknownType) || errors.Is(err, registry.Invalid)
		// Under a root zone, the auditor never gives up, because the country may get a new log.
		givesUp := final && a.country == ""
		if a.once || ctx.Err() != nil || givesUp {
			return err
		}

		a.server.watched.setAudit(a.country, lastAudit{cause: causeOf(err), err: err, lost: a.loss.Entries})
		var trouble *string
		if err != nil {
			trouble = new(err.Error())
		}
		if before := a.trouble.Swap(trouble); first || (before == nil) != (trouble == nil) {
			a.env.Say("%s", a.Summary())
		}

		if !timeutil.Sleep(ctx, pollEvery) {
			return nil
		}
	}
}

func (a *AuditRunner) reportRegularly(ctx context.Context) {
	for tick := time.Tick(reportEvery); ctx.Err() == nil; {
		select {
		case <-tick:
			a.env.Say("%s", a.Summary())
		case <-ctx.Done():
		}
	}
}

func (a *AuditRunner) Progress() auditor.AuditProgress { return a.auditor.Progress() }

// Summary returns a one-line description of the audit's progress, with any current warning.
func (a *AuditRunner) Summary() string {
	line := "nothing is audited yet"
	if a.country != "" {
		line = string(a.country) + ": " + line
	}
	p := a.auditor.Progress()
	if p.Audited > 0 {
		line = fmt.Sprintf("%s: %d of %d leaves keep the rules, up to %s; subjects: %d",
			p.Origin, p.Audited, p.Size, p.Time, p.Subjects)
	}
	if p.Activity == auditor.Confirming {
		line += "; WARNING: the log seems to break a rule, and is being replayed to confirm that"
	}
	if trouble := a.trouble.Load(); trouble != nil {
		line += "; WARNING: " + *trouble
	}
	return line
}
