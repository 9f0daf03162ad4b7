package watchercmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/serving"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/settings"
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

// Auditor is the server of dcann audit.
var Auditor = settings.Kind{Name: "auditor", Words: "audit", HTTP: "127.0.0.1:7420", Quiet: true, Needs: []string{"key", "url"},
	Short: settings.OnlyShared, LogAsOutput: true, Store: logDirs, New: func() settings.Role { return new(auditorRole) }}

// NewAuditCommand returns dcann audit.
func NewAuditCommand(s *program.Session) *cobra.Command {
	return serving.Command(Auditor, s, &cobra.Command{
		Use:   "audit --data DIR [URL]",
		Short: "audit a registry by replaying its log",
		Long: `Audits the log at URL continuously, resuming where it last stopped. The log must be in the trust
file (--trust), which is read again when it changes. URL can be a comma-separated list of nodes.
Progress is reported once a minute.

The auditor recomputes the log and the map from the leaves. It checks that every seal matches that
map, and that sequence numbers increase by one. Time must never go backwards, and must be within 5
minutes of the local clock. An erase may only follow a final deactivation.

With --key and --name, it also acts as a witness (see dcann witness --help), but cosigns only what
it has replayed. Its /readyz also reports a failing registry. It needs 82 bytes of disk per leaf,
plus about 100 bytes of disk and 16 bytes of memory per record and strand.

If the registry breaks a rule, the auditor replays the log to confirm that. It then keeps a file
for dcann evidence, and exits with code 1, now and at every later start. A registry that is down,
or whose clock is wrong, gets no cosignature, and is retried. After a restore, the auditor reports
how many entries of each type the new log lacks, and still cosigns it.

With --zone and --zone-root instead of URL, it runs as one of the root zone's auditors, and needs a
key. It audits every country, and continues with the others if one misbehaves.`,
		Example: `  dcann audit --trust trust.txt --data ./a --once http://127.0.0.1:7400
  dcann audit --trust trust.txt --data ./a --key auditor.pem --name example.org/auditor https://registry.example`,
		Args:        cobra.ArbitraryArgs,
		Annotations: map[string]string{cli.Effect: cli.Serves},
	})
}

type auditorRole struct {
	cosigning
	urls string // of the nodes of one registry; empty under a root zone
	once bool
}

func (r *auditorRole) Add(s *settings.Settings) {
	r.cosigning.Add(s)
	s.Flags.StringVar(&r.urls, "url", "", "the `URL` argument, for use in the --config file")
	s.Flags.BoolVar(&r.once, "once", false, "exit after auditing the published log, or on the first error")
}

var errWhatToAudit = errtag.Usagef("dcann audit expects one URL, or else --zone, --zone-root and --key: see dcann audit --help")

func (r *auditorRole) Check(s *settings.Settings) error {
	if len(s.Args) == 1 {
		r.urls = s.Args[0]
	}

	address := s.Flags.Lookup("http")
	listens := address.Changed || s.Service.HTTP != address.DefValue || s.Service.TLSCert != ""
	lacksURLs := r.urls == "" && (r.key == "" || len(s.Args) == 1)
	switch {
	case (r.key == "") != (r.name == "") || r.key == "" && listens:
		return errtag.Usagef("to cosign, dcann audit needs both --key and --name")
	case r.once && r.key != "":
		return errtag.Usagef("--once exits after one pass, but --key keeps running to answer the registry's cosigning requests: " +
			"use only one of them")
	case len(s.Args) > 1 || lacksURLs:
		return errWhatToAudit
	case r.key == "":
		s.Service.HTTP = ""
	}
	return nil
}

func (r *auditorRole) Load(s *settings.Settings) (err error) {
	if r.urls != "" {
		err = r.loadTrust(s.Session, proof.ParseTrust)
	} else if err = r.loadZone(s); errors.Is(err, program.ErrNoZone) {
		err = errWhatToAudit
	}
	if err != nil || r.key == "" {
		return err
	}
	return r.loadOwnKey(s)
}

func (r *auditorRole) Open(ctx context.Context, env *settings.Env) (*server.Parts, error) {
	r.Env = env
	r.watched.isAuditor = true
	if r.urls == "" {
		return r.auditCountries(ctx)
	}

	transport, err := env.Session.Network().Transport()
	if err != nil {
		return nil, err
	}
	a := &auditing{cosigning: &r.cosigning, once: r.once}
	nodes, err := a.nodes(r.urls, transport)
	if err != nil {
		return nil, err
	}
	a.auditor = r.newAuditor(r.trust, nodes)
	r.watched.watch("", a.auditor.Progress)

	parts := new(server.Parts)
	var w *witness.Witness
	if r.cosigner != nil {
		if w, parts, err = r.open(witness.Config{Trust: r.trust, Approve: a.auditor.Audit}); err != nil {
			return nil, err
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
	return parts, nil
}

func (p *cosigning) newAuditor(trust *proof.Trust, nodes []*client.Client) *auditor.Auditor {
	return auditor.New(auditor.Config{Data: p.Service.Data, Trust: trust, Nodes: nodes, Now: p.Session.Now, Log: p.Log, Budget: &p.budget})
}

// auditing is the audit of one registry.
type auditing struct {
	*cosigning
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
func (a *auditing) nodes(urls string, transport http.RoundTripper) (nodes []*client.Client, err error) {
	// A long log takes more requests than a node allows in a second.
	o := client.Options{Transport: transport, Timeout: a.Session.Timeout, Retry: 1500 * time.Millisecond}
	if a.key == "" { // a cosigner must not wait for a node that waits for its first cosignature
		o.Retry = max(o.Retry, a.Session.Retry)
	}
	if strings.Contains(urls, ",") { // a node that hangs must not hold up the registry's checkpoints
		o.Timeout = min(a.Session.Timeout, 3*time.Second)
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

// run audits until ctx is done or trying again cannot help, and shows how far it has come.
func (a *auditing) run(ctx context.Context) error {
	reporting, end := context.WithCancel(ctx)
	var work sync.WaitGroup
	work.Go(func() { a.reportRegularly(reporting) })
	if a.useTrust != nil {
		work.Go(func() { a.followTrust(reporting, a.useTrust) })
	}
	err := a.follow(ctx)
	end()
	work.Wait()
	switch {
	case ctx.Err() != nil && a.once:
		return registry.Errorf(registry.Unavailable, "interrupted: %s", a.report())
	case ctx.Err() == nil && err != nil:
		return err
	}
	return a.Session.Show(a.auditor.Progress(), func(w io.Writer) { _ = program.PrintLine(w, "%s", a.report()) })
}

// follow audits each published checkpoint. It returns when trying again cannot help.
func (a *auditing) follow(ctx context.Context) error {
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
			return program.ConfigError(err)
		}

		a.watched.setAudit(a.country, lastAudit{cause: causeOf(err), err: err, lost: a.loss.Entries})
		var trouble *string
		if err != nil {
			trouble = new(err.Error())
		}
		if before := a.trouble.Swap(trouble); first || (before == nil) != (trouble == nil) {
			a.Session.Say("%s", a.report())
		}

		if !timeutil.Sleep(ctx, pollEvery) {
			return nil
		}
	}
}

func (a *auditing) reportRegularly(ctx context.Context) {
	for tick := time.Tick(reportEvery); ctx.Err() == nil; {
		select {
		case <-tick:
			a.Session.Say("%s", a.report())
		case <-ctx.Done():
		}
	}
}

// report says in one line how far the audit is.
func (a *auditing) report() string {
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
