package benchcmd

import (
	"bytes"
	"context"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/registry/wire"
)

// readFlags are the flags of "bench resolve" and "bench batch".
type readFlags struct {
	loadFlags
	ids  string
	dist string
}

func (f *readFlags) add(c *cobra.Command) {
	f.loadFlags.add(c)
	c.Flags().StringVar(&f.ids, "ids", "", "identifier file written by dcann bench fill")
	c.Flags().StringVar(&f.dist, "dist", uniform, "key distribution: uniform, or zipf (Zipf's law over 10,000 identifiers)")
	cli.RequireFlags(c, "ids")
}

func newResolveCommand(a *program.Session) *cobra.Command {
	var f readFlags
	c := &cobra.Command{
		Use:         "resolve --ids FILE",
		Short:       "benchmark single lookups",
		Example:     `  dcann bench resolve --ids ids.txt --dist zipf --duration 10s --conns 64`,
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads},
		RunE: func(c *cobra.Command, _ []string) error {
			return f.measure(c.Context(), a, func(t host, ids passports, pick *picker) sender {
				request := t.get(wire.PathIdentifiers + string(ids.at(0)))
				at := bytes.Index(request, ids.at(0))
				return &resolveWorker{ids: ids, pick: pick, request: request, id: request[at : at+lineLen-1]}
			})
		},
	}
	f.add(c)
	return c
}

func newBatchCommand(a *program.Session) *cobra.Command {
	var f readFlags
	var size int
	c := &cobra.Command{
		Use:         "batch --ids FILE",
		Short:       "benchmark batch lookups",
		Example:     `  dcann bench batch --ids ids.txt --size 1000 --conns 8`,
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads},
		RunE: func(c *cobra.Command, _ []string) error {
			if size < 1 {
				return errtag.Usagef("--size %d: expected at least 1", size)
			}
			return f.measure(c.Context(), a, func(t host, ids passports, pick *picker) sender {
				return &batchWorker{target: t, ids: ids, pick: pick, size: size}
			})
		},
	}
	f.add(c)
	c.Flags().IntVar(&size, "size", 1000, "identifiers per request")
	return c
}

func (f *readFlags) measure(ctx context.Context, a *program.Session, worker func(host, passports, *picker) sender) error {
	target, err := f.target(a)
	if err != nil {
		return err
	}
	ids, err := readBenchIDs(f.ids)
	if err != nil {
		return err
	}

	picks := make([]*picker, f.conns)
	for i := range picks {
		if picks[i], err = newPicker(f.dist, ids.len(), i); err != nil {
			return err
		}
	}

	load := loadRun{target: target, conns: f.conns, duration: f.duration, rate: f.rate,
		worker: func(i int) sender { return worker(target, ids, picks[i]) }}
	return show(a, load.run(ctx))
}

type resolveWorker struct {
	ids     passports
	pick    *picker
	request []byte
	id      []byte // the part of "request" that holds the identifier
}

func (w *resolveWorker) next() ([]byte, bool) {
	copy(w.id, w.ids.at(w.pick.next()))
	return w.request, true
}

func (*resolveWorker) count([]byte) (int, int) { return 1, 0 }

type batchWorker struct {
	target        host
	ids           passports
	pick          *picker
	size          int
	body, request []byte
}

func (w *batchWorker) next() ([]byte, bool) {
	w.body = append(w.body[:0], '[')
	for i := range w.size {
		if i > 0 {
			w.body = append(w.body, ',')
		}
		w.body = append(append(append(w.body, '"'), w.ids.at(w.pick.next())...), '"')
	}
	w.body = append(w.body, ']')
	w.request = w.target.appendPost(w.request[:0], wire.PathResolve, wire.TypeJSON, w.body)
	return w.request, true
}

var foundStatus = []byte(`,"status":200,`)

// The method count returns the number of lines with status 200, and the number of other lines. It does not parse the lines,
// because parsing would take more CPU time than the node needs to produce them. An API test pins the line format.
func (w *batchWorker) count(body []byte) (delivered, refused int) {
	delivered = bytes.Count(body, foundStatus)
	return delivered, w.size - delivered
}
