// Package shapecmd implements "dcann shape", which shows record schemas (shapes) and validates files against them. It works
// offline.
package shapecmd

import (
	"encoding/json/jsontext"
	"io"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/program/render"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/registry/shape"
)

func NewCommand(s *program.Session) *cobra.Command {
	return cli.NewGroupCommand("shape", "inspect record schemas (shapes), and validate files",
		`A shape is the schema of one kind of record, such as a purchase. Files have one JSON record per
line. A company requests shapes with dcann request --shape, so it knows the format of what it reads.`,
		newListCommand(s), newShowCommand(s), newCheckCommand(s))
}

type shapeView struct {
	Name  string `json:"name"`
	Title string `json:"title"`
	Class string `json:"class"`
	Dated bool   `json:"dated"`
	Files string `json:"files"`
}

func viewOf(sh shape.Shape) shapeView {
	name := shape.Name{Shape: sh.Name}
	if sh.Dated {
		name.Month = "YYYY-MM"
		name.Source = "SOURCE"
	}
	return shapeView{sh.Name, sh.Title(), sh.Class, sh.Dated, name.String()}
}

func newListCommand(s *program.Session) *cobra.Command {
	return &cobra.Command{
		Use:         "list",
		Short:       "list the shapes",
		Example:     "  dcann shape list",
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads},
		RunE: func(*cobra.Command, []string) error {
			var all []shapeView
			for _, sh := range shape.All() {
				all = append(all, viewOf(sh))
			}
			return render.PrintTableOrJSON(s, all, "SHAPE\tCLASS\tRECORD", func(v shapeView) []string {
				return []string{v.Name, input.TermName(v.Class), v.Title}
			})
		},
	}
}

func newShowCommand(s *program.Session) *cobra.Command {
	return &cobra.Command{
		Use:   "show SHAPE",
		Short: "show a shape's fields and an example, or its JSON Schema",
		Long:  "Shows a shape's fields and an example record. -o json prints its JSON Schema.",
		Example: `  dcann shape show purchase
  dcann shape show purchase -o json > purchase.schema.json`,
		Args:        cli.ExactArgs("SHAPE"),
		ValidArgs:   cli.ShapeNames(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads},
		RunE: func(_ *cobra.Command, args []string) error {
			sh, err := cli.ParseShape(args[0])
			if err != nil {
				return err
			}
			return s.Show(jsontext.Value(sh.Schema()), func(w io.Writer) { printShape(w, sh) })
		},
	}
}

func printShape(w io.Writer, sh shape.Shape) {
	v := viewOf(sh)
	_ = program.PrintLine(w, "%s. Its files are %s, in a strand of the class %s.", v.Title, v.Files, input.TermName(v.Class))
	_ = program.PrintLine(w, "")
	render.WriteTable(w, sh.Members(), "MEMBER\tNEEDED\tMEANING\tFORM", func(m shape.Member) []string {
		return []string{m.Name, map[bool]string{true: "yes", false: "no"}[m.Required], m.Meaning, m.Form}
	})
	_ = program.PrintLine(w, "")
	_ = program.PrintLine(w, "%s", sh.Example())
}
