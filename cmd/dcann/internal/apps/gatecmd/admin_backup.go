package gatecmd

import (
	"context"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/cmd/dcann/internal/server"
	"github.com/dcann/dcann/internal/backups"
	"github.com/dcann/dcann/internal/backups/lastbackup"
	"github.com/dcann/dcann/internal/vfsutil"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// lackedPieceFile, in the data directory, has the name of a piece that was found to be ahead of the journal. A later start may
// not see that piece.
const lackedPieceFile = "later-backups"

// backupServer is the running gate's side of dcann gate backup.
type backupServer struct {
	gate     *gate.Gate
	provider registry.ID
	journal  string // its ID
	origin   originFile
	log      *slog.Logger
	hasFiles bool  // they are not at an upstream
	behind   error // why the gate makes no backup, if the copies of its journal are ahead of it

	lastBackup, lastJournal *lastbackup.Record
}

// newBackupServer also registers the metrics of backups.
func (r *role) newBackupServer(ctx context.Context, env *server.Env, g *gate.Gate) *backupServer {
	b := &backupServer{gate: g, provider: env.Signer.ID, hasFiles: r.stores.upstream == "",
		origin: originBeside(r.revocationsPath(env.Settings)), log: env.Log,
		lastBackup: env.OpenLastBackup(), lastJournal: lastbackup.OpenJournal(env.Service.Data)}
	options := prometheus.GaugeOpts{Name: lastbackup.JournalMetric, Help: lastbackup.JournalHelp}
	env.Metrics.MustRegister(prometheus.NewGaugeFunc(options, b.lastJournal.Seconds))

	var err error
	b.journal, err = backups.ReadJournalID(r.revocationsPath(env.Settings))
	var origin backups.JournalOrigin
	if err == nil {
		origin, err = b.recordOrigin(ctx)
	}
	if err != nil {
		b.origin.remove()
		env.Log.Warn("the journal cannot be backed up", "error", err)
	} else if err := b.compareWithBackups(ctx, env, r.revocationsPath(env.Settings), origin); err != nil {
		env.Log.Warn("the journal was not compared with its copies, so the gate would not notice a rollback of its disks", "error", err)
	}
	return b
}

// compareWithBackups holds the grants and the backups if backup-dir has entries that the journal lacks. The gate cannot notice by
// itself that its store and its journal were rolled back together.
func (b *backupServer) compareWithBackups(ctx context.Context, env *server.Env, path string, origin backups.JournalOrigin) error {
	accepted, err := b.gate.AcceptedJournalLoss(ctx)
	if err != nil {
		return err
	}
	journal, err := os.Open(path)
	if err != nil {
		return err
	}
	defer journal.Close()

	memory := filepath.Join(env.Service.Data, lackedPieceFile)
	lacked, _ := os.ReadFile(memory) // there is usually none
	later, err := backups.LaterPiece(ctx, env.BackupEnv(), env.Backups.Dir,
		backups.StartingJournal{File: journal, Origin: origin, Accepted: accepted, Lacked: string(lacked)})
	if later == "" {
		return err
	}

	b.behind = b.gate.HoldGrants("the journal lacks entries that its copy in backup-dir has, so companies and backups are refused. " +
		`Unless that copy is a drill's or forged, stop the gate, and run "dcann gate restore" into an empty store. ` +
		`If the gate has later files than its last backup, first run "dcann gate backup --stale --to FILE", and restore that file`)
	env.Log.Error("the gate may have been rolled back", "copy", later, "error", b.behind)
	_ = vfsutil.Replace(memory, []byte(later), 0o600) // without the file, the next start goes by the backups alone
	return nil
}

// serveBackup sends a backup, and says which store it is of.
func (b *backupServer) serveBackup(w http.ResponseWriter, r *http.Request) {
	answer(w, r, func(ctx context.Context, c call, out io.Writer) error {
		if b.behind != nil && !c.Stale {
			return grant.Errorf(vault.Conflict, "no backup was made: %v", b.behind)
		}

		id, err := b.gate.History(ctx)
		if err != nil {
			return err
		}

		lastbackup.NewTimeline(id).Announce(w.Header())
		w.Header().Set(backups.HeaderSeries, backups.GateSeries(b.provider, b.hasFiles && !c.WithoutFiles))
		return b.gate.Backup(ctx, out, !c.WithoutFiles)
	})
}

// journalStatus is the answer at pathJournal.
type journalStatus struct {
	backups.JournalOrigin
	Provider registry.ID `json:"provider,omitzero"`
	Failure  string      `json:"failure,omitzero"` // why the journal may lack acknowledged entries
}

func (b *backupServer) describeJournal(ctx context.Context, _ call) (any, error) {
	origin, err := b.recordOrigin(ctx)
	if err != nil {
		return nil, err
	}

	status := journalStatus{JournalOrigin: origin, Provider: b.provider}
	if err := b.gate.FlushJournal(ctx); err != nil {
		status.Failure = err.Error()
	}
	return status, nil
}

// recordOrigin returns the journal's present origin, and brings its file up to date.
func (b *backupServer) recordOrigin(ctx context.Context) (backups.JournalOrigin, error) {
	id, err := b.gate.History(ctx)
	if err != nil {
		return backups.JournalOrigin{}, err
	}

	timeline := lastbackup.NewTimeline(id).ID
	origin := backups.JournalOrigin{Journal: b.journal, Owner: backups.SeriesOf("gate", b.provider), Timeline: timeline}
	if err := b.origin.write(origin); err != nil {
		b.origin.remove()
		b.log.Warn("the journal can be backed up only while the gate runs", "error", err)
	}
	return origin, nil
}
