package companycmd

import (
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/registry"
)

// termView is the output format of a data class or a purpose.
type termView struct {
	Kind    input.Vocabulary `json:"kind"`
	Name    string           `json:"name"`
	IRI     string           `json:"iri"`
	Label   string           `json:"label"`
	Broader []string         `json:"broader"`
	Special bool             `json:"special"`
}

type vocabularyOptions struct {
	session *program.Session
	words   []string
}

func NewVocabularyCommand(s *program.Session) *cobra.Command {
	return &cobra.Command{
		Use:   "vocabulary [WORD…]",
		Short: "search the vocabulary of data classes and purposes",
		Long: `Lists the W3C Data Privacy Vocabulary terms that --class, --purpose and --use accept. With WORD
arguments, it lists the terms that match all of them, and their direct children. "special" marks a
special category of data under GDPR Article 9. The exit code is 1 if nothing matches.`,
		Example: `  dcann vocabulary health
  dcann vocabulary -o json`,
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads},
		RunE: func(_ *cobra.Command, words []string) error {
			return runVocabulary(&vocabularyOptions{session: s, words: words})
		},
	}
}

func runVocabulary(opts *vocabularyOptions) error {
	s := opts.session
	typed := strings.Join(opts.words, " ")
	var found []termView
	var names []string
	for _, v := range []input.Vocabulary{input.Classes, input.Purposes} {
		for _, t := range v.Search(strings.Fields(typed)...) {
			found = append(found, termView{v, input.TermName(t.IRI), t.IRI, t.Label, t.Broader, t.Special})
		}
		for _, t := range v.Terms() {
			names = append(names, input.TermName(t.IRI))
		}
	}

	if found == nil {
		return registry.Errorf(registry.NotFound, "no class or purpose matches %q%s", typed, input.DidYouMean(typed, names))
	}
	return s.Show(found, func(w io.Writer) { printTerms(w, found) })
}

func printTerms(w io.Writer, terms []termView) {
	rows := [][]string{{"KIND", "NAME", "BELOW"}}
	for _, t := range terms {
		var broader []string
		for _, iri := range t.Broader {
			broader = append(broader, input.TermName(iri))
		}
		kind := string(t.Kind)
		if t.Special {
			kind += ", special"
		}
		rows = append(rows, []string{kind, t.Name, strings.Join(broader, ", ")})
	}
	program.PrintTable(w, rows)
}
