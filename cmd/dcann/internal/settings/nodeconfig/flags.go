// Package nodeconfig reads the settings of a node from flags, the environment and its file.
package nodeconfig

import (
	"reflect"

	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/settings"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/settingtag"
	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/node/clock"
)

// ClockOverride, if not nil, replaces the machine's clocks. Tests that run in virtual time set it. Without the override, the
// clock that measures time since boot would run in real time.
var ClockOverride clock.Clocks

// Settings are the flags of "dcann serve". They set node.Config, and control how the process logs and how it reports readiness.
type Settings struct {
	settings.Flags
	Config    node.Config
	nodes     []string
	networks  []string
	withhold  []string
	ReadyFile string
	Backups   settings.BackupSettings
}

func (s *Settings) AddFlags(f *pflag.FlagSet) {
	s.Flags.AddTo(f)
	settings.AddPassphraseFlag(f)
	s.Backups.AddFlags(f)
	f.StringVar(&s.ReadyFile, "ready-file", "", "file with the node's addresses as JSON; exists while the node is serving")
	program.ReadyFile.MarkFlagAsOutput(f, "ready-file")
	settings.AnnotateFlags(f, settings.IsPath, "ready-file")

	lists := map[string]*[]string{"node": &s.nodes, "creations-by-network": &s.networks, "withhold": &s.withhold}
	for _, field := range settingtag.TaggedFields(&s.Config) {
		if texts := lists[field.Name]; texts != nil { // NodeConfig parses these lists
			field.Value = reflect.ValueOf(texts).Elem()
		}
		settings.BindField(f, field)
		if zeroMeansDefault(field) {
			program.MarkZeroMeansDefault(f, field.Name)
		}
	}
	settings.AnnotateFlags(f, settings.IsSocket, "admin")
	settings.AddFlagAlias(f, "listen", "http")
}

// zeroMeansDefault reports whether setting a numeric field to 0 selects a default. A fixed default is given by the field's
// "default" tag. A computed default is stated in the help text, and counts only if the field has no "never" tag.
func zeroMeansDefault(field settingtag.Field) bool {
	isComputed := field.HasDefaultInHelpText() && field.Tag.Get("never") == ""
	return field.IsNumber() && (field.Tag.Get("default") != "" || isComputed)
}

// NodeConfig returns the validated Config that the flags describe. Its errors are usage errors.
func (s *Settings) NodeConfig() (node.Config, error) {
	s.Config.Parts = parts()
	if ClockOverride != nil {
		s.Config.Clock = ClockOverride
	}
	var err error
	if s.Config.TrustedProxies, err = s.TrustedProxies(); err != nil {
		return node.Config{}, err
	}
	if s.Config.Nodes, err = ParsePeers(s.nodes); err != nil {
		return node.Config{}, err
	}
	if s.Config.CreationsByNetwork, err = parseNetworkLimits(s.networks); err != nil {
		return node.Config{}, err
	}
	if s.Config.Withhold, err = parseWithhold(s.withhold); err != nil {
		return node.Config{}, err
	}

	if err := s.Config.Validate(); err != nil {
		return node.Config{}, errtag.Usage(err)
	}
	return s.Config, nil
}
