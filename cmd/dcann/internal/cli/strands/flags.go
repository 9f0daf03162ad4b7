package strands

import (
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/dpv"
)

// Flags are the flags that describe a strand.
type Flags struct {
	id, Provider, path, Visibility string
	Class, Tags                    []string
}

// AddTo registers all of the strand flags on c.
func (s *Flags) AddTo(c *cobra.Command) {
	f := c.Flags()
	f.StringVar(&s.id, "id", "", "name of the strand in the passport, such as purchases")
	f.StringVar(&s.Provider, "provider", "", "identifier of the vault provider")
	f.StringVar(&s.path, "path", "", "path in the vault, such as s/8f3c")
	s.AddMetadataFlags(c)
}

// AddMetadataFlags registers only --visibility, --class and --tag.
func (s *Flags) AddMetadataFlags(c *cobra.Command) {
	f := c.Flags()
	f.StringVar(&s.Visibility, "visibility", string(registry.Granted),
		"public (needs --class), or granted: private, shown only under a grant")
	f.StringSliceVar(&s.Class, "class", nil, "data classes: terms from "+dpv.PersonalDataPrefix+" (the prefix is optional)")
	f.StringSliceVar(&s.Tags, "tag", nil, "your own keywords, such as frequent-flyer")
	cli.RestrictFlagValues(c, "visibility", string(registry.Public), string(registry.Granted))
}

// IsAnyLocationFlagSet reports whether --id, --provider or --path is set.
func (s *Flags) IsAnyLocationFlagSet() bool { return s.id != "" || s.Provider != "" || s.path != "" }

// NewDisclosure returns a freshly salted disclosure of the strand that the flags describe, or a usage error.
func (s *Flags) NewDisclosure() (registry.Disclosure, error) {
	if s.id == "" || s.Provider == "" || s.path == "" {
		return registry.Disclosure{}, errtag.Usagef("a strand needs --id, --provider and --path")
	}
	strand := registry.Strand{
		ID: s.id, Provider: registry.ID(s.Provider), Path: s.path,
		Visibility: registry.Visibility(s.Visibility), Class: cli.ExpandVocabularyTerms(dpv.PersonalDataPrefix, s.Class), Tags: s.Tags,
	}
	d, err := registry.NewDisclosure(strand)
	if err != nil {
		return d, errtag.Usage(err)
	}
	return d, nil
}

// Selector identifies one of a passport's strands, by name (--id) or by digest (--strand).
type Selector struct{ ID, Digest string }

// AddFlags adds --id and --strand.
func (w *Selector) AddFlags(f *pflag.FlagSet) {
	f.StringVar(&w.ID, "id", "", "strand name: a public strand, or one saved in your wallet directory")
	f.StringVar(&w.Digest, "strand", "", "digest of the strand, instead of --id")
}

// RequireIDOrDigest returns a usage error unless exactly one of the two flags is given.
func (w *Selector) RequireIDOrDigest() error {
	if (w.ID == "") == (w.Digest == "") {
		return errtag.Usagef("name the strand either by --id or by its digest, --strand, not both")
	}
	return nil
}
