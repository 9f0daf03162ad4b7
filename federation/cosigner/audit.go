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

// AuditEnv is what an auditor needs from its caller.
type AuditEnv struct {
	Env
	Say     func(format string, args ...any) // reports progress and findings; it must be safe for concurrent use
	Timeout time.Duration                    // of one request to a node
	Retry   time.Duration                    // how long an auditor that does not cosign waits for a node
}

// Target is the one registry that an auditor with a trust file audits.
type Target struct {
	URLs      string // of its nodes, with commas between them
	Transport http.RoundTripper
	Once      bool // end after the published log, or at the first error
}

// OpenAuditor returns the audit of one registry, and the server that runs it. env needs a TrustFile.
func OpenAuditor(env AuditEnv, target Target) (*Audit, *server.Parts, error) {
	p := &cosigning{Env: env.Env, trust: env.TrustFile.Value()}
	p.watched.isAuditor = true

	a := &Audit{server: p, env: env, once: target.Once}
	nodes, err := a.nodes(target.URLs, target.Transport)
	if err != nil {
		return nil, nil, err
	}
	a.auditor = p.newAuditor(p.trust, nodes)
	p.watched.watch("", a.auditor.Progress)

	parts := new(server.Parts)
	var w *witness.Witness
	if p.Cosigner != nil {
		if w, parts, err = p.open(witness.Config{Trust: p.trust, Approve: a.auditor.Audit}); err != nil {
			return nil, nil, err
		}
	}
	a.useTrust = func(trust *proof.Trust) error {
		a.auditor.SetRegistry(trust, nodes)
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

// Audit is the audit of one registry.
type Audit struct {
	server  *cosigning
	env     AuditEnv
	country registry.Country // if the zone has named it
	once    bool
	auditor *auditor.Auditor
	trouble atomic.Pointer[string] // of the last try; nil if it went well

	useTrust func(*proof.Trust) error // takes the new content of the trust file; nil under a root zone

	// Only follow uses these.
	compared string       // origin of the last log that was compared with the one before it
	loss     auditor.Loss // what that log lacks
}

const (
	pollEvery   = time.Second
	reportEvery = time.Minute
)

// nodes returns a client for each of the URLs, which have commas between them.
func (a *Audit) nodes(urls string, transport http.RoundTripper) (nodes []*client.Client, err error) {
	// A long log takes more requests than a node allows in a second.
	o := client.Options{Transport: transport, Timeout: a.env.Timeout, Retry: 1500 * time.Millisecond}
	if a.env.Cosigner == nil { // a cosigner must not wait for a node that waits for its first cosignature
		o.Retry = max(o.Retry, a.env.Retry)
	}
	if strings.Contains(urls, ",") { // a node that hangs must not hold up the registry's checkpoints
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

// run audits until ctx is done or trying again cannot help, and reports its progress meanwhile.
func (a *Audit) run(ctx context.Context) error {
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
		return registry.Errorf(registry.Unavailable, "interrupted: %s", a.Report())
	case ctx.Err() == nil && err != nil:
		return err
	}
	return nil
}

// follow audits each published checkpoint. It returns when trying again cannot help.
func (a *Audit) follow(ctx context.Context) error {
	for first := true; ; first = false {
		err := a.auditor.AuditPublished(ctx)
		if err == nil {
			a.reportLoss(ctx)
		}
		if err == nil && !a.once {
			err = a.auditor.RecheckLeaves(ctx)
		}

		finding, found := errors.AsType[*auditor.Finding](err)
		if found && finding.Evidence != "" {
			err = fmt.Errorf("%w. Anybody with the trust file can verify this finding by running: dcann evidence %s",
				err, finding.Evidence)
		}

		final := found && finding.Final || errors.Is(err, audit.ErrUnknownType) || errors.Is(err, registry.Invalid)
		givesUp := final && a.country == "" // a country may get a new log
		if a.once || ctx.Err() != nil || givesUp {
			return err
		}

		a.server.watched.setAudit(a.country, lastAudit{cause: causeOf(err), err: err, lost: a.loss.Entries})
		var trouble *string
		if err != nil {
			trouble = new(err.Error())
		}
		if before := a.trouble.Swap(trouble); first || (before == nil) != (trouble == nil) {
			a.env.Say("%s", a.Report())
		}

		if !timeutil.Sleep(ctx, pollEvery) {
			return nil
		}
	}
}

func (a *Audit) reportRegularly(ctx context.Context) {
	for tick := time.Tick(reportEvery); ctx.Err() == nil; {
		select {
		case <-tick:
			a.env.Say("%s", a.Report())
		case <-ctx.Done():
		}
	}
}

// Progress returns how far the audit is.
func (a *Audit) Progress() auditor.Progress { return a.auditor.Progress() }

// Report says in one line how far the audit is.
func (a *Audit) Report() string {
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
