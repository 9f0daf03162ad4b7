package connectorcmd

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/url"
	"slices"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/apps/connector"
	"github.com/dcann/dcann/apps/connector/customers"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/backupflags"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/settings"
	"github.com/dcann/dcann/internal/backups"
	"github.com/dcann/dcann/internal/backups/lastbackup"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/httpservice"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/registry"
)

func newRestoreCommand(a *program.Session) *cobra.Command {
	c := &cobra.Command{
		Use:   "restore --config FILE [--identity KEY] [SOURCE]",
		Short: "restore a connector from a backup",
		Long: `Restores a backup from dcann connector backup into a new directory or an empty database. No
connector may use the target during the restore. If the command fails, rerun it.

The restored connector catches up on vault events since the backup, so it misses no revocation, and
resends those events with new IDs. Customers who signed up after the backup reappear at their next
login. Customers that you have deleted since the backup (DELETE /v1/customers/{did}) also reappear:
delete them again. The login keys are new, so logins in progress must start again.`,
		Example: `  dcann connector restore --config connector.yaml --identity backup-key.txt
  dcann connector restore --rehearse scratch connector-2026-07-01.backup`,
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Adds},
	}

	s := Kind.AddFlagsToSubcommand(a, c, "config", "data", "store")
	o := new(backupflags.Restore)
	o.AddTo(c)
	c.RunE = func(c *cobra.Command, args []string) error {
		return o.CloseAndRecordOutcome(c.Context(), "connector", runRestore(c.Context(), a, s, o, args))
	}
	return c
}

func runRestore(ctx context.Context, a *program.Session, s *settings.Settings, o *backupflags.Restore, args []string) error {
	if err := o.Configure(a); err != nil {
		return err
	}
	if err := s.ApplyEnvAndConfigFile(); err != nil {
		return err
	}
	if s.Service.Data == "" && !o.IsTestRestore && !o.PlanOnly {
		return errtag.Usagef("--config or --data is required to locate the connector's data")
	}

	if err := o.LocateBackup(s.Backups, args); err != nil {
		return err
	}
	company := registry.ID(input.CleanToken(s.Flags.Lookup(Kind.OrgSetting).Value.String()))
	if err := o.PlanConnectorRestore(ctx, company); err != nil || o.PlanOnly {
		return err
	}

	backup, err := o.Open(ctx, o.Backup)
	if err != nil {
		return err
	}
	defer backup.Close()

	if o.IsTestRestore {
		return o.TestRestore.Run(ctx, s.Service.Data, func(ctx context.Context, dir string) (backups.TestRestoreResult, error) {
			return runTestRestore(ctx, dir, backup)
		})
	}

	done, err := restore(ctx, s, backup)
	if err != nil {
		return program.ClassifyConfigError(backup.UnderlyingReadError(err))
	}

	a.Say("the restore brought back any customers that you removed after the backup was made: remove them again")
	a.Say("the connector will make new login keys: restart your applications once it runs")
	return a.ReportSuccess(done, "restored the %s", describeBackup(done))
}

func restore(ctx context.Context, s *settings.Settings, backup *backups.Reader) (none connector.BackupInfo, err error) {
	lock, err := httpservice.LockDir(s.Service.Data, slog.New(slog.NewTextHandler(s.Session.Stderr, nil)))
	if err != nil {
		return none, err
	}
	defer lock.Release()
	rows, err := openRows(ctx, roleOf(s).store, s.Service.Data)
	if err != nil {
		return none, err
	}
	defer func() { err = errors.Join(err, rows.Close()) }()

	restored, err := connector.Restore(ctx, backup, rows)
	if err != nil {
		return none, err
	}

	lastbackup.EndTimeline(s.Service.Data)
	announceContacts(ctx, s, rows)
	return restored, nil
}

// announceContacts lists the webhooks and vaults that the restored connector will call. The restore cannot detect whether the
// original connector is still running, so announceContacts always warns the operator to stop the original.
func announceContacts(ctx context.Context, s *settings.Settings, rows storage.Rows) {
	a := s.Session
	a.Say("WARNING: once started, this connector acts as the original, so stop that first. To only test a backup, use --rehearse")

	contacts, err := customers.ListServersToContact(ctx, rows)
	if err != nil {
		a.Say("WARNING: cannot tell which webhooks and vaults the connector will call: %v", err)
		return
	}

	webhooks, known := roleOf(s).webhookOrigins()
	if !known {
		webhooks = map[string]string{}
		for application := range contacts.Webhooks {
			webhooks[application] = "the address in its settings"
		}
	}
	for _, application := range slices.Sorted(maps.Keys(webhooks)) {
		a.Say("it will call the webhook of the application %s at %s; events that wait: %d",
			application, webhooks[application], contacts.Webhooks[application])
	}

	for _, provider := range contacts.Vaults {
		a.Say("it will call the vault %s in the company's name", provider)
	}
	if contacts.GiveUps > 0 {
		a.Say("at these vaults it will end the grants that your applications have given up: %d", contacts.GiveUps)
	}
}

// webhookOrigins returns the scheme and host of each application's webhook URL. It omits the rest of the URL, which may be
// secret. A missing or invalid "applications" setting must not stop the restore, so it yields known=false instead of an error.
func (r *role) webhookOrigins() (origins map[string]string, known bool) {
	entries, err := r.applications.Entries()
	if err != nil || len(entries) == 0 {
		return nil, false
	}

	origins = map[string]string{}
	for _, e := range entries {
		a, _, _, err := parseApplication(e)
		if err != nil {
			return nil, false
		}
		if u, err := url.Parse(a.WebhookURL); err == nil && u.Host != "" {
			origins[a.ID] = u.Scheme + "://" + u.Host
		}
	}
	return origins, true
}

// runTestRestore restores the backup into a database file in dir, ignoring the "store" setting, and verifies the rows.
func runTestRestore(ctx context.Context, dir string, backup *backups.Reader) (none backups.TestRestoreResult, err error) {
	rows, err := openRows(ctx, "", dir)
	if err != nil {
		return none, err
	}
	defer func() { err = errors.Join(err, rows.Close()) }()

	restored, err := connector.Restore(ctx, backup, rows)
	if err != nil {
		return none, program.ClassifyConfigError(backup.UnderlyingReadError(err))
	}
	counts, err := customers.VerifyAndCountRows(ctx, rows)
	if err != nil {
		return none, fmt.Errorf("the backup is whole, but the check of its content failed: %w", err)
	}

	return backups.TestRestoreResult{
		Summary: fmt.Sprintf("%s; customers: %d; permissions: %d; events: %d",
			describeBackup(restored), counts.Customers, counts.Permissions, counts.Events),
		Details: map[string]any{"company": restored.Company, "created": restored.Time, "rows": restored.Rows,
			"customers": counts.Customers, "permissions": counts.Permissions, "events": counts.Events},
		RecoveryPoints: []backups.RecoveryPoint{{DataName: "the connector", Time: restored.Time, MaxAge: backups.MaxFullAge}},
	}, nil
}
