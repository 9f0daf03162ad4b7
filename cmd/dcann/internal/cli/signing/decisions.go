package signing

import (
	"fmt"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/program/render"
	"github.com/dcann/dcann/node/accreditation"
	"github.com/dcann/dcann/registry"
)

// PrintAccreditationOutcomes prints the outcome of each of an operator's accreditation decisions. It returns an error if any was
// rejected or got no response.
func PrintAccreditationOutcomes(s *program.Session, outcomes []accreditation.Outcome) error {
	counts := map[string]int{}
	for _, o := range outcomes {
		counts[o.Result]++
	}

	err := render.PrintTableOrJSON(s, outcomes, "RESULT\tNAME\tIDENTIFIER\tDETAIL", func(o accreditation.Outcome) []string {
		return []string{o.Result, o.Name, string(o.ID), o.Detail}
	})
	switch {
	case err != nil:
		return err
	case counts[accreditation.NoResponse] > 0:
		return registry.Errorf(registry.Unavailable, "%d of %d decisions got no answer: "+
			"type the same command again (repeating it is safe)",
			counts[accreditation.NoResponse], len(outcomes))
	case counts[accreditation.Refused] > 0:
		return fmt.Errorf("%d of %d decisions were refused: the printed list gives the reason for each",
			counts[accreditation.Refused], len(outcomes))
	}
	return nil
}
