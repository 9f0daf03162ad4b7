package gatecmd

import (
	"context"
	"io"
	"net/http"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dcann/dcann/cmd/dcann/internal/backups"
	"github.com/dcann/dcann/cmd/dcann/internal/server"
	"github.com/dcann/dcann/internal/plumbing/lastbackup"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/resolver/gate"
)

// backupServer is the running gate's side of dcann gate backup.
type backupServer struct {
	gate     *gate.Gate
	provider registry.ID
	journal  string // its ID
	hasFiles bool   // they are not at an upstream

	lastBackup, lastJournal *lastbackup.Record
}

// newBackupServer also registers the metrics of backups.
func (r *role) newBackupServer(env *server.Env, g *gate.Gate) *backupServer {
	b := &backupServer{gate: g, provider: env.Signer.ID, hasFiles: r.stores.upstream == "",
		lastBackup: env.OpenLastBackup(), lastJournal: lastbackup.OpenJournal(env.Service.Data)}
	options := prometheus.GaugeOpts{Name: lastbackup.JournalMetric, Help: lastbackup.JournalHelp}
	env.Metrics.MustRegister(prometheus.NewGaugeFunc(options, b.lastJournal.Seconds))

	var err error
	b.journal, err = backups.ReadJournalID(r.revocationsPath(env.Settings))
	if err != nil {
		env.Log.Warn("the journal cannot be backed up", "error", err)
	}
	return b
}

// serveBackup sends a backup, and says which store it is of.
func (b *backupServer) serveBackup(w http.ResponseWriter, r *http.Request) {
	answer(w, r, func(ctx context.Context, c call, out io.Writer) error {
		id, since, err := b.gate.History(ctx)
		if err != nil {
			return err
		}

		b.lastBackup.Announce(w.Header(), lastbackup.NewHistory(id, since))
		w.Header().Set(backups.HeaderSeries, seriesOf(b.provider, b.hasFiles && !c.WithoutFiles))
		return b.gate.Backup(ctx, out, !c.WithoutFiles)
	})
}

// describeJournal answers pathJournal.
func (b *backupServer) describeJournal(ctx context.Context, _ call) (any, error) {
	id, since, err := b.gate.History(ctx)
	if err != nil {
		return nil, err
	}

	timeline := lastbackup.NewHistory(id, since).ID
	return backups.JournalOrigin{Journal: b.journal, Owner: backups.SeriesOf("gate", b.provider), Timeline: timeline}, nil
}
