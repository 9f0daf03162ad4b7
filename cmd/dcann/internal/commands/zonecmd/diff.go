package zonecmd

import (
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/federation/board"
)

// showProposal prints how the proposal in the given file differs from the base zone, and who must still sign. The first proposal
// has a nil base.
func showProposal(s *program.Session, p *board.Proposal, base *federation.Zone, path string) error {
	changes := append(p.DescribeChanges(base), p.Warnings(base)...)
	missing := p.MissingSignatures(base)

	lines := slices.Concat(changes, missing)
	if missing == nil {
		lines = append(lines, "enough members have signed; next: "+publishCommand(base, path))
	}

	return s.Show(map[string][]string{"changes": changes, "missing": missing}, func(w io.Writer) {
		for _, line := range lines {
			_ = program.PrintLine(w, "%s", line)
		}
	})
}

// publishCommand returns the command that publishes the proposal at path. For the first proposal in a directory made by "dcann
// country init", that command is "dcann country pack". Such a directory is recognised by the keeper's settings file.
func publishCommand(base *federation.Zone, path string) string {
	dir := filepath.Dir(path)
	for _, pattern := range []string{"etc/dcann/zone.env", "*/etc/dcann/zone.env"} {
		found, _ := fs.Glob(os.DirFS(dir), pattern) // the patterns are valid
		if base == nil && len(found) > 0 {
			return "dcann country pack --dir " + dir
		}
	}
	return "dcann zone publish"
}
