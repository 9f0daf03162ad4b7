package gatecmd

import (
	"cmp"
	"errors"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/settings"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/registry/proof"
)

const defaultMinFree = 256 << 20

// role has the gate's own settings.
type role struct {
	stores      storeSettings
	limits      gate.Limits
	revocations string
	invitations bool
	price       string
	terms       string
	noNotices   bool
	readOnly    bool
	keepGrants  time.Duration
	scrubEvery  time.Duration
	minFree     uint64
	acceptLoss  lossFlag
	outage      time.Duration
	follow      settings.Follow
}

func (r *role) Add(s *settings.Settings) {
	f := s.Flags
	r.stores.add(f)
	r.addLimits(f)
	r.follow.Add(f)
	s.Forecast = r.forecast
	f.DurationVar(&r.outage, "outage", gate.DefaultOutage,
		"how long grants keep allowing reads while a country is unreachable: 5m to 12h")
	f.StringVar(&r.revocations, "revocations", "",
		"journal file of revocations, deletions and blocks; best on another disk than --data "+
			"(default DATA/"+revocationsFile+", which a new gate accepts only in a test country)")
	f.BoolVar(&r.invitations, "invitations", false, "require a code from dcann gate invite for new customers")
	f.StringVar(&r.price, "price", "", `the price that wallets show, such as free, "2.50 EUR/month" or "20 EUR/year"`)
	f.StringVar(&r.terms, "terms", "", "https URL of your terms for customers, which wallets link to")
	f.BoolVar(&r.noNotices, "no-notices", false, "do not notify companies: they must poll for revocations and changes")
	f.BoolVar(&r.readOnly, "read-only", false, "reject writes during a migration to another store; holders can still read and revoke")
	f.DurationVar(&r.keepGrants, "keep-grants", 0,
		"delete a grant and its receipts this long after it expires, such as 8760h for a year (default never: keep them permanently)")
	program.AllowNever(f, "0s", "keep-grants")
	f.DurationVar(&r.scrubEvery, "scrub-files-every", gate.DefaultScrubEvery, "how often to read and verify all files: at least 24h")
	f.Var(&r.acceptLoss, "accept-loss",
		"start once although data is lost; the gate's error gives the value, such as 2026-07-01T12:00:00Z/journal+files")
	settings.Annotate(f, settings.IsPath, "revocations")
}

// lossFlag is a time by RFC 3339, and after a slash the parts of the gate's data that were missing then. It may be empty.
type lossFlag struct {
	text  string
	at    time.Time
	parts []string
}

func (*lossFlag) Type() string     { return "loss" }
func (f *lossFlag) String() string { return f.text }

func (f *lossFlag) Set(text string) (err error) {
	*f = lossFlag{text: input.Token(text)}
	at, parts, named := strings.Cut(f.text, "/")
	if f.at, err = time.Parse(time.RFC3339, at); err != nil && f.text != "" || f.at.After(time.Now()) {
		return errors.New("expected a time in the past and what is lost, such as 2026-07-01T12:00:00Z/journal+files")
	}
	if named {
		f.parts = strings.Split(parts, "+")
	}

	for i, typed := range f.parts {
		if f.parts[i], err = input.OneOf(typed, gate.PartStore, gate.PartFiles, gate.PartJournal); err != nil {
			return err
		}
	}
	return nil
}

func (r *role) addLimits(f *pflag.FlagSet) {
	r.limits = gate.DefaultLimits()
	r.minFree = defaultMinFree
	l := &r.limits

	f.Int64Var(&l.Places, "max-places", l.Places, "maximum places per passport")
	f.Int64Var(&l.Files, "max-files", l.Files, "maximum files per passport")
	f.Var(settings.Size[int64]{Bytes: &l.Bytes}, "max-bytes", "storage quota per passport, in bytes or as 512MiB")
	f.Var(settings.Size[int64]{Bytes: &l.FileBytes}, "max-file-bytes", "maximum file size")
	f.Int64Var(&l.Grants, "max-grants", l.Grants, "maximum live grants per passport")
	f.Int64Var(&l.Deposits, "max-deposits", l.Deposits, "maximum new grants per passport per day")
	f.Int64Var(&l.AppendFiles, "max-append-files", l.AppendFiles, "maximum files that a company can append per grant")
	f.Var(settings.Size[int64]{Bytes: &l.AppendBytes}, "max-append-bytes", "maximum bytes that a company can append per grant")
	f.Float64Var(&l.RequestsPerSecond, "requests-per-second", l.RequestsPerSecond, "rate limit per client address, or never to disable")
	f.Float64Var(&l.LookupsPerSecond, "lookups-per-second", l.LookupsPerSecond,
		"rate limit per client address for requests that cause a registry lookup, or never to disable")
	f.Var(settings.Size[uint64]{Bytes: &r.minFree}, "min-free", "reject uploads when free space under --data falls below this")
	program.AllowNever(f, "-1", "requests-per-second", "lookups-per-second")
}

func (r *role) Check(s *settings.Settings) error {
	if err := gate.CheckOffer(r.price, r.terms); err != nil {
		return program.Usagef("%v", err)
	}
	if r.keepGrants != 0 && r.keepGrants < 24*time.Hour {
		return program.Usagef("--keep-grants is %s: expected at least 24h, or 0 to keep grants forever", r.keepGrants)
	}
	if r.scrubEvery < 24*time.Hour {
		return program.Usagef("--scrub-files-every is %s: expected at least 24h", r.scrubEvery)
	}
	s.Unit.Writes = []string{filepath.Dir(r.revocationsPath(s))}
	return cmp.Or(checkLimits(s.Flags), r.stores.check(), settings.Between("outage", r.outage, proof.MaxAge, 12*time.Hour))
}

// checkLimits refuses 0, which means the default to package gate, and "none" or "no limit" to people.
func checkLimits(flags *pflag.FlagSet) (err error) {
	flags.VisitAll(func(f *pflag.Flag) {
		value := f.Value.String()
		noRate := value == "0" || value == "NaN" || value == "+Inf"
		switch {
		case strings.HasPrefix(f.Name, "max-") && (value == "0" || value[0] == '-'):
			err = program.Usagef("%s is %s: expected at least 1", f.Name, value)
		case strings.HasSuffix(f.Name, "-per-second") && noRate:
			err = program.Usagef("%s is %s: expected a number above 0, or never for no limit", f.Name, value)
		}
	})
	return err
}

// Load leaves out the database and the bucket, which cannot be opened without a write or a connection.
func (r *role) Load(s *settings.Settings) error {
	s.Warnings = r.warnings(s)
	return cmp.Or(r.checkJournalPath(s), r.stores.loadUpstream(s.Service.Data))
}
