package cli

import (
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
)

// OutputArgAnnotation is the annotation of a command whose last argument is an output path. Its value is a program.OutputKind.
const OutputArgAnnotation = "target"

// MarkLastArgAsOutput declares the last argument of c as an output path.
func MarkLastArgAsOutput(c *cobra.Command, kind program.OutputKind) {
	annotate(c, OutputArgAnnotation, string(kind))
}

func annotate(c *cobra.Command, key, value string) {
	if c.Annotations == nil {
		c.Annotations = map[string]string{}
	}
	c.Annotations[key] = value
}

// CheckOutputPaths returns a usage error if one of c's output paths names a file that c may not overwrite.
func CheckOutputPaths(s *program.Session, c *cobra.Command, args []string) (err error) {
	if t := c.Annotations[OutputArgAnnotation]; t != "" {
		last := len(args) - 1
		if args[last] == "" {
			return errtag.Usagef("the name of the file is empty: check for an unset shell variable")
		}
		if err := s.RegisterOutputPath(program.OutputKind(t), args[last], args[:last]); err != nil {
			return errtag.Usage(err)
		}
	}

	c.Flags().VisitAll(func(f *pflag.Flag) {
		if t := program.OutputKindOf(f); t != "" && err == nil {
			if refusal := s.RegisterOutputPath(t, f.Value.String(), args); refusal != nil {
				err = errtag.Usagef("--%s: %w", f.Name, refusal)
			}
		}
	})
	return err
}
