package fleet

import (
	"context"
	"fmt"
	"os/exec"
	"slices"
)

// Build builds dcann from this tree and puts it at path. tags and flags are as for go build. Go caches the linked
// program of go run, but not that of go build. So Build uses go run: it links dcann once for each set of
// these, and copies it for every caller.
func Build(ctx context.Context, path, tags string, flags ...string) error {
	const dcann = "github.com/dcann/dcann/cmd/dcann"
	args := slices.Concat([]string{"run", "-ldflags=-w", "-tags", tags}, flags, []string{"-exec", "cp", dcann, path})
	out, err := exec.CommandContext(ctx, "go", args...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("build dcann: %w\n%s", err, out)
	}
	return nil
}
