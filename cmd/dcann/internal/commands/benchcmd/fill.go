package benchcmd

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/retry"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// fillReport is the output of "dcann bench fill".
type fillReport struct {
	Passports int         `json:"passports"`
	New       int         `json:"new"`
	Accepted  int         `json:"accepted"`
	Seconds   float64     `json:"seconds"`
	PerSecond float64     `json:"perSecond"`
	Provider  registry.ID `json:"provider"`
}

func (r *fillReport) text(w io.Writer) {
	fmt.Fprintf(w, "%d passports, %d of them new, in %.1f s: %.0f a second\nprovider %s\n", r.Passports, r.New, r.Seconds, r.PerSecond, r.Provider)
}

// A fill is one run of "dcann bench fill".
type fill struct {
	app    *program.Session
	target host
	people *population
	n      int // total number of passports to create
	batch  int // passports per request
	file   *os.File

	next atomic.Int64 // index of the first passport not yet claimed by a connection
	done atomic.Int64
	new  atomic.Int64
}

func newFillCommand(a *program.Session) *cobra.Command {
	var f fill
	var p peopleFlags
	var conns, accept int
	var ids string
	c := &cobra.Command{
		Use:   "fill -n N --ids FILE",
		Short: "create test passports in batches",
		Long: `Creates passports, each with its own signed operation, and writes their identifiers to a file in
order, one per line. Rerun it with the same seed and file to resume after the last identifier.

With --accept K, the provider accepts the strands of the first K passports. Together with
--accreditation-key, that makes the responses look like those in production.`,
		Example:     `  dcann bench fill -n 1000000 --ids ids.txt --accreditation-key d/accreditation.pem --accept 10000`,
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Adds},
		RunE: func(c *cobra.Command, _ []string) (err error) {
			batchInRange := f.batch >= 1 && f.batch <= wire.MaxBatch
			countsInRange := f.n >= 1 && conns >= 1 && accept <= f.n
			if !batchInRange || !countsInRange {
				return errtag.Usagef("a flag is out of range: -n and --conns must be at least 1, --batch must be from 1 to %d, "+
					"and --accept must not exceed -n", wire.MaxBatch)
			}

			f.app = a
			if f.target, err = parseHost(a, a.Registry); err != nil {
				return err
			}
			if f.people, err = p.people(c.Context(), a, f.target); err != nil {
				return err
			}

			if f.file, err = os.OpenFile(ids, os.O_RDWR|os.O_CREATE, 0o644); err != nil {
				return errtag.Usage(err)
			}
			defer func() { err = errors.Join(err, f.file.Close()) }()
			return f.run(c.Context(), conns, accept)
		},
	}

	c.Flags().IntVarP(&f.n, "count", "n", 0, "total number of passports")
	c.Flags().IntVar(&f.batch, "batch", 500, "operations per request")
	c.Flags().IntVar(&conns, "conns", 4, "number of connections")
	c.Flags().StringVar(&ids, "ids", "", "file to write the identifiers to")
	program.EditedFile.MarkFlagAsOutput(c.Flags(), "ids")
	c.Flags().IntVar(&accept, "accept", 0, "number of strands that the provider accepts, starting with the first passport")
	p.add(c)
	cli.RequireFlags(c, "count", "ids")
	return c
}

func (f *fill) run(ctx context.Context, conns, accept int) error {
	first, err := f.resume()
	if err != nil {
		return err
	}
	f.next.Store(first)
	f.done.Store(min(first, int64(f.n)))

	start := time.Now()
	if err := f.createAll(ctx, conns); err != nil {
		return err
	}
	seconds := time.Since(start).Seconds()

	accepted, err := f.acceptAll(ctx, accept)
	if err != nil {
		return err
	}

	r := &fillReport{Passports: f.n, New: int(f.new.Load()), Accepted: accepted, Seconds: seconds, Provider: f.people.provider}
	r.PerSecond = float64(r.New) / seconds
	return f.app.Show(r, r.text)
}

// The method resume returns the number of identifiers in the file before the first gap. A killed run may have left a gap filled
// with NUL bytes. If the file holds anything other than identifiers, the method fails, so that the file is not overwritten.
func (f *fill) resume() (int64, error) {
	info, err := f.file.Stat()
	if err != nil {
		return 0, err
	}

	block := make([]byte, 1<<16*lineLen)
	for at := int64(0); at < info.Size(); at += int64(len(block)) {
		n, err := f.file.ReadAt(block, at)
		if err != nil && err != io.EOF {
			return 0, err
		}
		if at == 0 && !beginsLikeIDs(block[:n]) {
			return 0, errtag.Usagef("%s is not a file of identifiers, and was not changed: choose another file for --ids", f.file.Name())
		}
		if gap := bytes.IndexByte(block[:n], 0); gap >= 0 {
			return (at + int64(gap)) / lineLen, nil
		}
	}
	return info.Size() / lineLen, nil
}

// beginsLikeIDs reports whether the first line is an identifier or consists of NUL bytes.
func beginsLikeIDs(text []byte) bool {
	line := text[:min(len(text), lineLen)]
	_, err := registry.ParseID(string(bytes.TrimSuffix(line, []byte("\n"))))
	return err == nil || len(bytes.Trim(line, "\x00")) == 0
}

// createAll creates the passports over several connections. Each connection claims batches until none is left. An error on one
// connection stops all of them. The file is then truncated at the first gap, so that the next run can resume there.
func (f *fill) createAll(ctx context.Context, conns int) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stop := f.watchProgress(ctx)

	whole := make([]int64, conns) // the first passport of each connection's unfinished batch
	var all sync.WaitGroup
	for i := range conns {
		whole[i] = -1
		all.Go(func() {
			if err := f.drive(ctx, &whole[i]); err != nil {
				cancel(err)
			}
		})
	}
	all.Wait()
	stop()
	if ctx.Err() == nil {
		return nil
	}

	info, err := f.file.Stat()
	if err != nil {
		return err
	}
	end := info.Size()
	for _, from := range whole {
		if from >= 0 {
			end = min(end, from*lineLen)
		}
	}
	if err := f.file.Truncate(end); err != nil {
		return err
	}
	return context.Cause(ctx)
}

func (f *fill) drive(ctx context.Context, taken *int64) error {
	conn := newConnection(f.target)
	defer conn.close()

	var op, body, request, lines []byte
	for {
		from := f.next.Add(int64(f.batch)) - int64(f.batch)
		if from >= int64(f.n) {
			return nil
		}
		*taken = from
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		to := min(from+int64(f.batch), int64(f.n))

		body = body[:0]
		lines = lines[:0]
		iat := f.app.Now().Unix()
		for i := from; i < to; i++ {
			var id registry.ID
			op, id = f.people.appendCreate(op[:0], uint64(i), iat)
			body = append(append(append(body, '"'), op...), "\"\n"...)
			lines = append(append(lines, id...), '\n')
		}

		request = f.target.appendPost(request[:0], wire.PathBatch, wire.TypeNDJSON, body)
		if err := f.send(ctx, conn, request, int(to-from)); err != nil {
			return fmt.Errorf("cannot create passports %d to %d: %w", from, to-1, err)
		}

		if _, err := f.file.WriteAt(lines, from*lineLen); err != nil {
			return err
		}
		f.done.Add(to - from)
		*taken = -1
	}
}

var (
	createdPrefix = []byte(`{"status":201`)
	knownPrefix   = []byte(`{"status":200`)
)

// send posts one batch. It retries for a minute when a node is busy or unreachable. That is safe: the
// registry does not create a passport twice from the same operation.
func (f *fill) send(ctx context.Context, conn *connection, request []byte, n int) error {
	refused := false
	policy := retry.Policy{For: time.Minute, First: 250 * time.Millisecond,
		If: func(error) (bool, time.Duration) { return !refused, 0 }}
	return retry.Run(ctx, policy, func() error {
		status, err := conn.do(ctx, request)
		refused = status/100 == 4 && status != 429
		if err != nil {
			return err
		}
		if status != 200 {
			return errors.New(problemOf(status, conn.body))
		}

		created := bytes.Count(conn.body, createdPrefix)
		if missing := n - created - bytes.Count(conn.body, knownPrefix); missing != 0 {
			return fmt.Errorf("%d of %d passports were refused; the first error: %s", missing, n, firstRefusal(conn.body))
		}
		f.new.Add(int64(created))
		return nil
	})
}

func firstRefusal(body []byte) []byte {
	for line := range bytes.Lines(body) {
		if !bytes.HasPrefix(line, createdPrefix) && !bytes.HasPrefix(line, knownPrefix) {
			return line[:min(len(line), 400)]
		}
	}
	return nil
}

// watchProgress reports the progress on stderr every five seconds.
func (f *fill) watchProgress(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var gone sync.WaitGroup
	start := time.Now()
	from := f.done.Load()
	gone.Go(func() {
		tick := time.Tick(5 * time.Second)
		for {
			select {
			case <-ctx.Done():
				return
			case <-tick:
			}

			done := f.done.Load()
			rate := float64(done-from) / time.Since(start).Seconds()
			left := time.Duration(float64(int64(f.n)-done) / max(rate, 1) * float64(time.Second)).Round(time.Second)
			f.app.Say("%d of %d passports created, %.0f a second, %v left", done, f.n, rate, left)
		}
	})

	return func() {
		cancel()
		gone.Wait()
	}
}
