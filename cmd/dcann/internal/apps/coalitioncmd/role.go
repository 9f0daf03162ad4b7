// Package coalitioncmd implements "dcann coalition". role.go has the server's settings and metrics. commands.go has the admin
// commands.
package coalitioncmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"time"

	"github.com/dcann/dcann/apps/coalition"
	"github.com/dcann/dcann/apps/coalition/compare"
	"github.com/dcann/dcann/apps/orgserver"
	"github.com/dcann/dcann/apps/storage/boltdb"
	"github.com/dcann/dcann/cmd/dcann/internal/apps/orgrole"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/settings"
	"github.com/dcann/dcann/internal/adminrpc"
	"github.com/dcann/dcann/internal/formatversion"
	"github.com/dcann/dcann/internal/httpservice"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/internal/metric"
	"github.com/dcann/dcann/internal/readiness"
	"github.com/dcann/dcann/internal/server"
	"github.com/dcann/dcann/internal/settingtag"
	"github.com/dcann/dcann/internal/text"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/dpv"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/resolver/company"
)

// Kind describes the coalition server to the shared settings and startup code.
var Kind = settings.Kind{Name: "coalition", OrgSetting: "coalition", DefaultAddress: "127.0.0.1:7470", Grace: 10 * time.Second,
	StorePattern: rowsFile, New: func() settings.HTTPServerRole { return orgrole.ToKeyCheckingServerRole(new(role)) }}

const (
	rowsFile     = "coalition.db"
	markerFile   = "published"
	listTimeout  = 5 * time.Minute // the timeout for listing one country's providers
	maxProviders = 2000            // per country
)

type role struct {
	config coalition.Config

	Questions    string   `setting:"path" help:"JSON file with the questions and their ranges"`
	Purpose      string   `default:"NonCommercialResearch" help:"the offer's purpose; must be an accredited use in the record"`
	Classes      []string `flag:"class" help:"data classes that the questions cover"`
	Tags         []string `flag:"tag" help:"tags of the offer"`
	Link         string   `help:"identity link that members must show: passport, mobile, broadband or bank (default: none)"`
	Days         int      `default:"365" help:"validity of a member's grant in days"`
	AllowPrivate bool     `help:"allow vaults at private addresses"`
}

func (r *role) Add(s *settings.Settings) {
	r.Tags = []string{"compare"}
	settings.BindStructFlags(s.Flags, r)
	settings.BindStructFlags(s.Flags, &r.config)
}

func (r *role) Check(*settings.Settings) (err error) {
	switch {
	case r.Questions == "" || len(r.Classes) == 0:
		return errors.New("--questions and --class are required: see dcann coalition --help")
	case r.Days < 1 || r.Days > int(grant.MaxLife):
		return fmt.Errorf("--days is %d: expected 1 to %d", r.Days, int(grant.MaxLife))
	}

	l := grant.Listing{Tags: r.Tags, Ask: grant.Ask{Life: registry.Days(r.Days),
		Permission: grant.Permission{Retention: 1, Onward: grant.OnwardNone}}}
	if l.Purpose, err = term(input.Purposes, dpv.PurposePrefix, r.Purpose); err != nil {
		return fmt.Errorf("--purpose: %w", err)
	}
	for _, typed := range r.Classes {
		class, err := term(input.Classes, dpv.PersonalDataPrefix, typed)
		if err != nil {
			return fmt.Errorf("--class: %w", err)
		}
		l.Class = append(l.Class, class)
	}
	if r.Link != "" {
		kind, err := grant.ParseLinkKind(r.Link)
		if err != nil {
			return fmt.Errorf("--link: %w", err)
		}
		l.Links = []grant.LinkAsk{{Kind: kind}}
	}
	r.config.Listing = l
	return settingtag.Validate(r.config)
}

func (r *role) Load(*settings.Settings) error {
	text, err := program.ReadJSONFile(r.Questions, 4*compare.MaxQuestionsSize)
	if err == nil {
		r.config.Questions, err = parseQuestions(text)
	}
	if err != nil {
		return fmt.Errorf("--questions %s: %w", r.Questions, err)
	}
	return coalition.ValidateListing(r.config.Listing, r.config.Questions)
}

// parseQuestions wraps compare.ParseQuestions, so that the error for a mistyped JSON member includes its line number.
func parseQuestions(text []byte) (*compare.Questions, error) {
	q, err := compare.ParseQuestions(text)
	var written compare.Questions
	if err != nil {
		if plain := input.DecodeHandwrittenJSON(text, &written); plain != nil && formatversion.CheckJSON("", text, 1) == nil {
			return nil, plain
		}
	}
	return q, err
}

// The function term converts a vocabulary term that the user typed to its full IRI.
func term(v input.Vocabulary, prefix, typed string) (string, error) {
	name, err := v.ParseTerm(typed)
	return prefix + strings.TrimPrefix(name, prefix), err
}

func (r *role) Open(ctx context.Context, env *orgrole.ServerEnv) (*orgserver.AppHooks, error) {
	transport, err := env.Session.Network().Transport()
	// Even without AllowPrivate, the company package allows localhost between test countries.
	if !r.AllowPrivate {
		transport, err = env.Session.Network().PublicOnlyTransport()
	}
	if err != nil {
		return nil, err
	}
	rows, err := boltdb.Open(filepath.Join(env.Service.Data, rowsFile))
	if err != nil {
		return nil, err
	}

	config := r.config
	config.Signer = env.Signer
	config.Resolver = env.Resolver
	config.Rows = rows
	config.Log = env.Log
	config.Now = time.Now
	config.Marker = filepath.Join(env.Service.Data, markerFile)
	config.Company = company.New(env.Signer, env.Resolver, company.Options{Transport: transport})
	config.Providers = func(ctx context.Context) ([]registry.ID, error) { return providers(ctx, env.Registries) }
	c, err := coalition.New(ctx, config)
	if err != nil {
		return nil, errors.Join(err, rows.Close())
	}

	env.Metrics.MustRegister(metric.CollectorFunc(func(s metric.SampleWriter) { collect(s, c.Status()) }))
	admin := http.NewServeMux()
	admin.Handle("POST "+pathStatus, adminrpc.JSONHandler(func(*http.Request) (coalition.Status, error) { return c.Status(), nil }))
	admin.Handle("POST "+pathPoll, adminrpc.JSONHandler(func(r *http.Request) (coalition.Status, error) {
		err := c.PollGatesNow(r.Context())
		return c.Status(), err
	}))
	admin.Handle("POST "+pathPublish, adminrpc.JSONHandler(func(r *http.Request) (*coalition.TallyResult, error) {
		httpservice.AddLogAttrs(r, "partial", r.FormValue("partial"))
		return c.PublishTableNow(r.Context(), r.FormValue("partial") == "true")
	}))

	return &orgserver.AppHooks{Public: c.Handler(), Admin: admin, Run: server.JobThatCannotFail(c.Run),
		Checks: func() readiness.CheckList { return checks(c.Status()) },
		Close: func() error {
			config.Company.Close()
			return rows.Close()
		}}, nil
}

// collect reports the coalition's status as Prometheus metrics.
func collect(s metric.SampleWriter, status coalition.Status) {
	failing := 0
	for _, gate := range status.Gates {
		if gate.Problem != "" {
			failing++
		}
	}

	s.Gauge("dcann_coalition_members", "Grants to the coalition that are not known to have ended.", float64(membersIn(status)))
	s.Gauge("dcann_coalition_gates_failing", "Gates whose last poll failed.", float64(failing))
	s.Gauge("dcann_coalition_due_seconds", "Unix time at which the next table is due.", float64(status.Due.Unix()))
	if count := status.Count; count != nil {
		s.Gauge("dcann_coalition_last_count_seconds", "How long the last count took.", count.Seconds)
		for _, o := range coalition.GrantOutcomes {
			s.Gauge("dcann_coalition_last_count_grants", "Grants in the last count, by outcome.", float64(count.Outcomes[o]),
				"outcome", string(o))
		}
	}
}

func checks(s coalition.Status) readiness.CheckList {
	var vaults []string
	for provider, gate := range s.Gates {
		if gate.Problem != "" {
			vaults = append(vaults, text.EscapeControls(fmt.Sprintf("the vault of %s: %s", provider, gate.Problem)))
		}
	}
	return readiness.CheckList{
		readiness.Fail.NewCheckFromMessages("record", s.Problem),
		readiness.Warn.NewCheckFromMessages("count", s.Failure),
		readiness.Warn.NewCheckFromMessages("vaults", vaults...),
	}
}

// The function providers returns the active providers of all countries. The list is unverified, so each provider's record is
// verified later, before its gate is contacted.
func providers(ctx context.Context, r *orgserver.TrustedRegistries) (all []registry.ID, failed error) {
	for _, country := range r.Countries() {
		listed, err := providersIn(ctx, r, country)
		for _, entry := range listed {
			all = append(all, entry.ID)
		}
		failed = errors.Join(failed, err)
	}
	return all, failed
}

func providersIn(ctx context.Context, r *orgserver.TrustedRegistries, country registry.Country) ([]client.DirectoryEntry, error) {
	home, err := r.Trust.Registry(ctx, country)
	if err != nil {
		return nil, err
	}

	ctx, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	nodes := client.Directory{Country: country, Nodes: home.Nodes, Transport: cmp.Or(home.Transport, r.Options.Transport)}
	return nodes.Active(ctx, registry.RoleProvider, maxProviders)
}
