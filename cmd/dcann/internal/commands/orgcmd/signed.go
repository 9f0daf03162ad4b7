package orgcmd

import (
	"context"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/text"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
)

func newSignedByCommand(s *program.Session) *cobra.Command {
	return &cobra.Command{
		Use:   "signed-by KEY",
		Short: "list every status that an accreditation key has signed",
		Long: `Lists the accreditations, suspensions and revocations signed by KEY, a key file or a Multikey,
oldest first. After a key theft, compare them with your own decisions: removing the key does not
undo them.

Times are registry time, and each name is the one that the status applied to. "latest" marks an
organisation's current status. The command reads the registry's whole log, so run it close to a
node in a large country.`,
		Example: `  dcann org signed-by accreditation.pem
  dcann org signed-by z6Mk… -o json`,
		Args:        cli.ExactArgs("KEY"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads},
		RunE:        func(c *cobra.Command, args []string) error { return runSignedBy(c.Context(), s, args[0]) },
	}
}

// signedStatus is one result of "dcann org signed-by".
type signedStatus struct {
	Time         wire.Time          `json:"time"`
	Organisation registry.ID        `json:"organisation"`
	Name         string             `json:"name"`
	Status       registry.OrgStatus `json:"status"`
	Epoch        uint64             `json:"epoch"`
	Reason       string             `json:"reason,omitzero"`
	Latest       bool               `json:"latest"`
	Statement    string             `json:"statement"`
}

func runSignedBy(ctx context.Context, s *program.Session, keyName string) error {
	key, _, err := s.Keyring().ResolvePublicKey(keyName)
	if err != nil {
		return err
	}
	reg, err := s.Network().ClientWithConsistency(wire.Linearizable)
	if err != nil {
		return err
	}
	defer reg.Close()

	search := statusSearch{key: key, names: map[registry.OpID]string{}, latest: map[registry.ID]*signedStatus{}}
	progress := s.NewProgress("entries of the log")
	err = reg.Events(ctx, client.Follow{}, func(e wire.Event) error {
		progress.SetItemsDone(int(e.Position), 0)
		return search.add(e)
	})
	progress.ClearLine()
	if err != nil {
		return err
	}

	if !search.foundKey() {
		return registry.Errorf(registry.NotFound, "no policy or status in this registry's log has the key %s: check the key and --registry", key)
	}
	s.Say("the key %s has signed %s", key, text.CountWithNoun(len(search.found), "status", "statuses"))
	return s.Show(map[string]any{"key": key, "statuses": search.found}, func(w io.Writer) { printStatuses(w, search.found) })
}

// statusSearch scans the registry's log for the statuses that one key has signed.
type statusSearch struct {
	key    jws.Multikey
	names  map[registry.OpID]string      // an organisation's name after each of its operations
	latest map[registry.ID]*signedStatus // the last match for each organisation

	found    []*signedStatus
	inPolicy bool // a policy has listed the key
}

// foundKey reports whether the log shows that the key is an accreditation key: either a policy lists the key, or the key has
// signed a status. The second case is needed for an upgraded registry, where some policies ended before the log began. The log
// omits those policies, but includes the statuses that were signed under them.
func (q *statusSearch) foundKey() bool { return q.inPolicy || len(q.found) > 0 }

func (q *statusSearch) add(e wire.Event) (err error) {
	switch {
	case e.Operation != "":
		err = q.addOperation(e)
	case e.Statement != "" && e.ID == "":
		err = q.addPolicy(e)
	case e.Statement != "":
		err = q.addStatus(e)
	}

	if err != nil {
		return fmt.Errorf("entry %d of the log: %w", e.Position, err)
	}
	return nil
}

func (q *statusSearch) addOperation(e wire.Event) error {
	op, err := registry.ReplayOperation([]byte(e.Operation))
	if err != nil {
		return err
	}

	q.names[op.Name] = q.names[op.Prev]
	if op.Record != nil {
		q.names[op.Name] = op.Record.Name
	}
	return nil
}

func (q *statusSearch) addPolicy(e wire.Event) error {
	policy, err := registry.ParseSignedPolicy([]byte(e.Statement))
	if err != nil {
		return err
	}
	if slices.Contains(policy.Accreditation, q.key) {
		q.inPolicy = true
	}
	return nil
}

func (q *statusSearch) addStatus(e wire.Event) error {
	status, err := registry.ReplayStatus([]byte(e.Statement))
	if err != nil {
		return err
	}
	if earlier := q.latest[status.Sub]; earlier != nil {
		earlier.Latest = false
	}
	if status.Signer != q.key {
		return nil
	}

	found := &signedStatus{
		Time: e.Time, Organisation: status.Sub, Name: q.names[status.Head],
		Status: status.Status, Epoch: status.Epoch, Reason: status.Reason, Latest: true, Statement: e.Statement,
	}
	q.latest[status.Sub] = found
	q.found = append(q.found, found)
	return nil
}

func printStatuses(w io.Writer, all []*signedStatus) {
	var rows [][]string
	for _, s := range all {
		effect := "superseded"
		if s.Latest {
			effect = "latest"
		}
		rows = append(rows, []string{s.Time.String(), string(s.Status), effect, s.Name, string(s.Organisation), s.Reason})
	}
	program.PrintTable(w, rows)
}
