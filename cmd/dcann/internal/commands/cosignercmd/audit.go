package cosignercmd

import (
	"context"
	"errors"
	"io"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/serving"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/settings"
	"github.com/dcann/dcann/federation/cosigner"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/server"
	"github.com/dcann/dcann/registry/proof"
)

// AuditorKind describes the server that "dcann audit" runs.
var AuditorKind = settings.Kind{Name: "auditor", CommandName: "audit", DefaultAddress: "127.0.0.1:7420", FewConnections: true, IdentifyingSettings: []string{"key", "url"},
	HasShortEnvName: settings.IsClientSetting, LogFormatFromOutput: true, StorePattern: logDirs, New: func() settings.HTTPServerRole { return new(auditorRole) }}

func NewAuditCommand(s *program.Session) *cobra.Command {
	return serving.ConfigureServerCommand(AuditorKind, s, &cobra.Command{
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
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Serves},
	})
}

type auditorRole struct {
	cosigning
	urls string // the URLs of one registry's nodes; empty if a root zone is used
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

func (r *auditorRole) Open(ctx context.Context, env *settings.ServerEnv) (*server.Parts, error) {
	s := env.Session
	auditEnv := cosigner.AuditEnv{Env: r.cosignerEnv(env), Say: s.Say, Timeout: s.Timeout, Retry: s.Retry}
	if r.urls == "" {
		return cosigner.OpenZoneAuditor(ctx, auditEnv)
	}

	transport, err := s.Network().Transport()
	if err != nil {
		return nil, err
	}
	a, parts, err := cosigner.OpenAuditor(auditEnv, cosigner.AuditTarget{URLs: r.urls, Transport: transport, Once: r.once})
	if err != nil {
		return nil, err
	}

	audit := parts.Run
	parts.Run = func(ctx context.Context) error {
		if err := audit(ctx); err != nil {
			return program.ClassifyConfigError(err)
		}
		return s.Show(a.Progress(), func(w io.Writer) { _ = program.PrintLine(w, "%s", a.Summary()) })
	}
	return parts, nil
}
