package watchers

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
	"github.com/dcann/dcann/node/auditor"
	"github.com/dcann/dcann/node/witness"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/audit"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/proof"
)

// NewAuditCommand returns dcann audit.
func NewAuditCommand(s *cli.Session, read ReadTrust) *cobra.Command {
	a := auditing{post: &post{Session: s}}
	c := &cobra.Command{
		Use:   "audit --data DIR [URL]",
		Short: "replay the log of a registry, and hold it to the rules",
		Long: `Follows the log at URL from where it left off, until it is interrupted. The trust file (--trust)
must name the log. URL can be several nodes with commas between. The auditor computes the
log and the map from the leaves, and checks that every seal names that map, that seqs rise by
one, that time never falls and is within 5 minutes of this clock, and that an erase follows
only a deactivation that is final. Once a minute it says how far it is.

With --key and --name it also answers as a witness (see dcann witness --help), but cosigns
only what it has replayed. Its /readyz also names a registry that fails. It needs 82 bytes of
disk for each leaf, and 140 bytes of memory for each record and strand.

If the registry breaks a rule, the auditor keeps a file for dcann evidence, and ends with
exit code 1, now and at every later start. A registry that is down, or whose clock is wrong,
gets no cosignature, and is asked again.

With --zone and --zone-root instead of URL, it is an auditor that the root zone recognises. It
then needs a key, audits every country, and goes on with the others when one has lied.`,
		Example: `  dcann audit --trust trust.txt --data ./a --once http://127.0.0.1:7400
  dcann audit --trust trust.txt --data ./a --key auditor.pem --name example.org/auditor https://registry.example`,
		Args: cobra.ArbitraryArgs,
	}
	a.addFlags(c.Flags(), "127.0.0.1:7420")
	c.Flags().BoolVar(&a.once, "once", false, "end when the published log is audited, or at the first error")
	var zone cli.ZoneFlags
	zone.Add(c.Flags())
	c.RunE = func(c *cobra.Command, args []string) error {
		switch {
		case (a.key == "") != (a.name == "") || a.key == "" && (c.Flags().Changed("http") || a.service.TLSCert != ""):
			return cli.Usagef("to cosign, dcann audit needs both --key and --name")
		case a.once && a.key != "":
			return cli.Usagef("--once ends at once, and --key waits for the registry to ask: leave one of them out")
		}
		if len(args) != 1 {
			config, err := zone.Config(s)
			if len(args) > 1 || a.key == "" || errors.Is(err, cli.ErrNoZone) {
				return cli.Usagef("dcann audit expects one URL, or else --zone, --zone-root and --key: see dcann audit --help")
			} else if err != nil {
				return err
			}
			return a.auditCountries(c.Context(), config)
		}
		trust, err := read.parse(proof.ParseTrust)
		if err != nil {
			return err
		}
		return a.run(c.Context(), trust, args[0])
	}
	cli.Required(c, "data")
	return c
}

// auditing is the audit of one registry.
type auditing struct {
	*post
	country registry.Country // if the zone has named it
	once    bool
	auditor *auditor.Auditor
	trouble atomic.Pointer[string] // of the last try; nil if it went well
}

const (
	pollEvery   = time.Second
	reportEvery = time.Minute
)

// nodes returns a client for each of the URLs, which have commas between them.
func (a *auditing) nodes(urls string, transport http.RoundTripper) (nodes []*client.Client, err error) {
	// A long log takes more requests than a node allows in a second.
	o := client.Options{Transport: transport, Timeout: a.Timeout, Retry: 1500 * time.Millisecond}
	if a.key == "" { // a cosigner must not wait for a node that waits for its first cosignature
		o.Retry = max(o.Retry, a.Retry)
	}
	if strings.Contains(urls, ",") { // a node that hangs must not hold up the registry's checkpoints
		o.Timeout = min(a.Timeout, 3*time.Second)
	}
	for url := range strings.SplitSeq(urls, ",") {
		node, err := client.New(url, o)
		if err != nil {
			return nil, cli.Usage(err)
		}
		nodes = append(nodes, node)
	}
	return nodes, nil
}

func (a *auditing) run(parent context.Context, trust *proof.Trust, urls string) error {
	transport, err := a.Network().Transport()
	if err != nil {
		return err
	}
	nodes, err := a.nodes(urls, transport)
	if err != nil {
		return err
	}
	a.auditor = auditor.New(auditor.Config{Data: a.service.Data, Trust: trust, Nodes: nodes, Now: a.Now})
	service, w, err := a.open(witness.Config{Trust: trust, Approve: a.auditor.Audit})
	if err != nil {
		return err
	}
	ctx, end := context.WithCancelCause(parent)
	var work sync.WaitGroup
	if w != nil {
		work.Go(func() { end(service.Serve(ctx, a.handler(service, w, nil))) })
	}
	work.Go(func() { end(a.follow(ctx)) })
	a.reportRegularly(ctx)
	work.Wait()
	switch err = context.Cause(ctx); {
	case parent.Err() != nil && a.once:
		err = registry.Errorf(registry.Unavailable, "interrupted: %s", a.report())
	case parent.Err() != nil || err == context.Canceled:
		err = a.Show(a.auditor.Progress(), func(w io.Writer) { _ = cli.PrintLine(w, "%s", a.report()) })
	}
	return errors.Join(err, a.auditor.Close(), service.Close())
}

// follow audits each published checkpoint. It returns when trying again cannot help.
func (a *auditing) follow(ctx context.Context) error {
	for first := true; ; first = false {
		err := a.auditor.AuditPublished(ctx)
		finding, found := errors.AsType[*auditor.Finding](err)
		if found && finding.Evidence != "" {
			err = fmt.Errorf("%w. Anybody with the trust file can check that: dcann evidence %s", err, finding.Evidence)
		}
		final := found && finding.Final || errors.Is(err, audit.ErrUnknownType) || errors.Is(err, registry.Invalid)
		if a.once || ctx.Err() != nil || final && a.country == "" { // a country may get a new log
			return cli.ConfigError(err)
		}
		a.readiness.setAudit(a.country, lastAudit{a.auditor.Progress().Audited, causeOf(err)})
		var trouble *string
		if err != nil {
			trouble = new(err.Error())
		}
		if before := a.trouble.Swap(trouble); first || (before == nil) != (trouble == nil) {
			a.Say("%s", a.report())
		}
		select {
		case <-time.After(pollEvery):
		case <-ctx.Done():
			return nil
		}
	}
}

func (a *auditing) reportRegularly(ctx context.Context) {
	for tick := time.Tick(reportEvery); ctx.Err() == nil; {
		select {
		case <-tick:
			a.Say("%s", a.report())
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
	if p := a.auditor.Progress(); p.Audited > 0 {
		line = fmt.Sprintf("%s: %d of %d leaves keep the rules, up to %s; subjects: %d",
			p.Origin, p.Audited, p.Size, p.Time, p.Subjects)
	}
	if trouble := a.trouble.Load(); trouble != nil {
		line += "; WARNING: " + *trouble
	}
	return line
}
