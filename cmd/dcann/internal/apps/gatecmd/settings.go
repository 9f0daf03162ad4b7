package gatecmd

import (
	"cmp"
	"errors"
	"path/filepath"
	"strings"
	"time"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/cmd/dcann/internal/apps/orgrole"
	"github.com/dcann/dcann/cmd/dcann/internal/settings"
	"github.com/dcann/dcann/internal/input"
)

// The type role holds the settings that are specific to a gate.
type role struct {
	config      gate.Settings
	stores      storeSettings
	revocations string
	acceptLoss  acceptLossFlag
	follow      settings.FollowedCountries

	MinFree uint64 `default:"256MiB" setting:"size" help:"reject uploads when free space under --data falls below this"`
}

func roleOf(s *settings.Settings) *role { return orgrole.OrgRoleOf(s.Role).(*role) }

func (r *role) Add(s *settings.Settings) {
	f := s.Flags
	r.stores.add(f)
	r.follow.AddFlag(f)
	s.Forecast = r.forecast
	settings.BindStructFlags(f, r)
	settings.BindStructFlags(f, &r.config)
	f.StringVar(&r.revocations, "revocations", "",
		"journal file of revocations, deletions and blocks; best on another disk than --data "+
			"(default DATA/"+revocationsFile+", which a new gate accepts only in a test country)")
	f.Var(&r.acceptLoss, "accept-loss",
		"start once although data is lost; the gate's error gives the value, such as 2026-07-01T12:00:00Z/journal+files")
	settings.AnnotateFlags(f, settings.IsPath, "revocations")
}

// acceptLossFlag is the value of --accept-loss, in the form TIME or TIME/PART+PART. TIME is in RFC 3339 format, and each PART
// names a lost part of the gate's data. The value may be empty.
type acceptLossFlag struct {
	text  string
	at    time.Time
	parts []string
}

func (*acceptLossFlag) Type() string     { return "loss" }
func (f *acceptLossFlag) String() string { return f.text }

func (f *acceptLossFlag) Set(text string) (err error) {
	*f = acceptLossFlag{text: input.CleanToken(text)}
	at, parts, named := strings.Cut(f.text, "/")
	if f.at, err = time.Parse(time.RFC3339, at); err != nil && f.text != "" || f.at.After(time.Now()) {
		return errors.New("expected a time in the past and what is lost, such as 2026-07-01T12:00:00Z/journal+files")
	}
	if named {
		f.parts = strings.Split(parts, "+")
	}

	for i, typed := range f.parts {
		if f.parts[i], err = input.ParseChoice(typed, gate.PartStore, gate.PartFiles, gate.PartJournal); err != nil {
			return err
		}
	}
	return nil
}

func (r *role) Check(s *settings.Settings) error {
	s.Unit.Writes = []string{filepath.Dir(r.revocationsPath(s))}
	return cmp.Or(r.config.Validate(), r.stores.check())
}

// Load checks the journal's path and loads the upstream's settings. It skips the database and the bucket, because opening them
// would write or connect.
func (r *role) Load(s *settings.Settings) error {
	s.Warnings = r.warnings(s)
	return cmp.Or(r.checkJournalPath(s), r.stores.loadUpstream(s.Service.Data))
}
