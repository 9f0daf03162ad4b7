package backups

import (
	"context"
	"fmt"

	"github.com/dcann/dcann/internal/program"
	"github.com/dcann/dcann/internal/server/process"
	"github.com/dcann/dcann/registry"
)

// CheckNoRegistry returns nil only if the destination of the backups shows that no registry has existed.
func CheckNoRegistry(ctx context.Context, s *program.Session, settings process.BackupSettings) error {
	catalog, err := ReadCatalog(ctx, s, settings, settings.Dir)
	if err != nil {
		return fmt.Errorf("backup-dir may have the backups of a registry: %w", err)
	}
	defer catalog.Close()

	timelines := catalog.Of("registry-").Timelines()
	if len(timelines) == 0 {
		return nil
	}
	return registry.Errorf(registry.Conflict, "%s has the backups of a registry: timeline %s. "+
		"If all its nodes have lost their data, run dcann restore. A different registry needs a backup-dir of its own",
		catalog, timelines[len(timelines)-1])
}
