package backups

import (
	"context"
	"errors"
	"fmt"
	"io/fs"

	"github.com/dcann/dcann/registry"
)

// CheckNoRegistry returns nil only if the backup destination can be listed and has no registry's files.
func CheckNoRegistry(ctx context.Context, env Env, location string) error {
	in := Input{Env: env}
	defer in.Close()
	catalog, err := in.List(ctx, location)
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("backup-dir is missing: create it, or mount its disk: %w", err)
	}
	if err != nil {
		return fmt.Errorf("backup-dir may have the backups of a registry: %w", err)
	}

	timelines := catalog.Of(RegistrySeries("", "")).Timelines()
	if len(timelines) == 0 {
		return nil
	}
	return registry.Errorf(registry.Conflict, "%s has the backups of a registry: timeline %s. "+
		"If all its nodes have lost their data, run dcann restore. A different registry needs a backup-dir of its own",
		catalog, timelines[len(timelines)-1])
}
