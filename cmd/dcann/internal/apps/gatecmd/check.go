package gatecmd

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/cmd/dcann/internal/apps/orgrole"
	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
)

func newCheckCommand(a *program.Session) *cobra.Command {
	c := &cobra.Command{
		Use:   "check",
		Short: "test a gate's access to its database, bucket and upstream",
		Long: `Tests each configured storage server by writing, reading back and deleting test data. On an
upstream, it tests the upstream's contract with about 1,000 small files in a scratch folder under
the root. It touches no customer data, and is safe while the gate is running.

Each test passes, fails, or has a note that explains a server's behaviour and its consequences. An
upstream's failure names the request and the expected response. The exit code is 1 if a test fails.`,
		Example: `  dcann gate check --config gate.yaml
  dcann gate check --upstream https://dav.internal/vault/ --upstream-auth-file credential`,
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads},
	}
	s := Kind.AddFlagsToSubcommand(a, c, "config", "store", "bucket", "bucket-endpoint", "bucket-region", "bucket-instance-role", "upstream",
		"upstream-auth-file")
	stores := &roleOf(s).stores
	c.RunE = func(c *cobra.Command, _ []string) error {
		if err := s.ApplyEnvAndConfigFile(); err != nil {
			return err
		}
		if err := cmp.Or(stores.check(), stores.loadUpstream("")); err != nil {
			return errtag.Usage(err)
		}
		if stores.store+stores.bucket+stores.upstream == "" {
			return errtag.Usagef("there is no server to check: give --store, --bucket or --upstream, or a --config that has one")
		}
		r := stores.try(c.Context())
		if err := a.Show(r, r.print); err != nil {
			return err
		}
		for _, f := range r {
			if f.Result == failed {
				return fmt.Errorf("a gate cannot work with this %s: %s", f.Server, f.Detail)
			}
		}
		return nil
	}
	return c
}

const failed = "failed"

// A finding is the result of one test of "dcann gate check".
type finding struct {
	Server string `json:"server"` // store, bucket or upstream
	Test   string `json:"test"`
	Result string `json:"result"` // ok, note or failed
	Detail string `json:"detail,omitzero"`
}

type report []finding

func (r *report) add(server, test, note string, err error) {
	f := finding{server, test, "ok", note}
	if err != nil {
		f.Result = failed
		f.Detail = strings.Join(strings.Fields(err.Error()), " ")
	} else if note != "" {
		f.Result = "note"
	}
	*r = append(*r, f)
}

// addSettings adds a finding about the configuration of the store's server, if the store implements storage.HealthChecker.
func (r *report) addSettings(ctx context.Context, server string, store any) {
	if checker, ok := store.(storage.HealthChecker); ok {
		warnings, err := checker.Check(ctx)
		r.add(server, "settings", strings.Join(warnings, "; "), err)
	}
}

func (r report) print(w io.Writer) {
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	for _, f := range r {
		fmt.Fprintf(table, "%s\t%s\t%s\n", f.Server, f.Test, strings.TrimSuffix(f.Result+": "+f.Detail, ": "))
	}
	_ = table.Flush() // Show reports any write error
}

// try tests each configured remote store: the database, the bucket and the upstream.
func (s *storeSettings) try(ctx context.Context) (r report) {
	open := new(stores)
	defer open.close()

	var err error
	if s.store != "" {
		if open.rows, err = orgrole.OpenRowStore(ctx, s.store, ""); err == nil {
			err = tryRows(ctx, open.rows)
		}
		r.add("store", "write and read", "", err)
		if err == nil {
			r.addSettings(ctx, "store", open.rows)
		}
	}

	if s.bucket != "" {
		if err = s.openFiles(ctx, "", open); err == nil {
			err = tryBlobs(ctx, open.blobs)
		}
		r.add("bucket", "write and read", "", err)
		if err == nil {
			r.addSettings(ctx, "bucket", open.blobs)
		}
	}

	if s.vault != nil {
		for _, f := range s.vault.RunCompatibilityChecks(ctx) {
			r.add("upstream", f.Test, f.Quirk, f.Err)
		}
	}
	return r
}

// tryRows writes a test row and reads it back. It deletes the row in the same transaction, so that no backup or restore can see
// the row.
func tryRows(ctx context.Context, rows storage.Rows) error {
	key := "check/" + rand.Text()
	return rows.Update(ctx, func(tx storage.Tx) error {
		if err := tx.Lock(key); err != nil {
			return err
		}
		if err := tx.Put(key, []byte(key)); err != nil {
			return err
		}
		if back, err := tx.Get(key); err != nil || string(back) != key {
			return cmp.Or(err, errors.New("the test row was read back with different content"))
		}
		return tx.Delete(key)
	})
}

// tryBlobs writes a test blob, reads it back and deletes it. The blob is large enough to need a multipart upload.
func tryBlobs(ctx context.Context, blobs storage.Blobs) (err error) {
	name := strings.ToLower(rand.Text()[:26])
	content := bytes.Repeat([]byte(name), 9<<20/len(name))
	if err := blobs.Put(ctx, name, bytes.NewReader(content)); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, blobs.Delete(context.WithoutCancel(ctx), name)) }()

	blob, err := blobs.Open(ctx, name)
	if err != nil {
		return err
	}
	defer blob.Close()
	if back, err := io.ReadAll(blob); err != nil || !bytes.Equal(back, content) {
		return cmp.Or(err, errors.New("the test file was read back with different content"))
	}
	return nil
}
