package benchcmd

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
)

// visibleReport reports how long status changes took to appear on every node, measured from when each was submitted.
type visibleReport struct {
	Changes    int          `json:"changes"`
	AckMillis  span         `json:"ack"`        // the time until the receiving node acknowledged the change
	Everywhere span         `json:"everywhere"` // the time until the last node showed the change
	Nodes      []visibleRow `json:"nodes"`
	Reads      int          `json:"reads"`
	// ReadsRefused is the number of failed polls. A failed poll is treated as if the node did not show the change yet.
	ReadsRefused  int     `json:"readsRefused"`
	FirstRefusal  string  `json:"firstRefusal,omitempty"`
	PollingMillis float64 `json:"pollingMillis"`
}

// A span holds the median and the maximum of some durations, in milliseconds.
type span struct {
	P50 float64 `json:"p50Millis"`
	Max float64 `json:"maxMillis"`
}

type visibleRow struct {
	Node string `json:"node"`
	Seen span   `json:"seen"`
}

func spanOf(all []time.Duration) span {
	if len(all) == 0 {
		return span{}
	}
	s := slices.Sorted(slices.Values(all))
	millis := func(d time.Duration) float64 { return float64(d.Microseconds()) / 1e3 }
	return span{millis(s[len(s)/2]), millis(s[len(s)-1])}
}

func (r *visibleReport) text(w io.Writer) {
	fmt.Fprintf(w, "%d changes: acknowledged after %.1f ms, at most %.1f ms; seen everywhere after %.1f ms, at most %.1f ms\n",
		r.Changes, r.AckMillis.P50, r.AckMillis.Max, r.Everywhere.P50, r.Everywhere.Max)
	for _, n := range r.Nodes {
		fmt.Fprintf(w, "%s: %.1f ms, at most %.1f ms\n", n.Node, n.Seen.P50, n.Seen.Max)
	}
}

// pollEvery is the interval between polls of a node. It limits the precision of the measurements.
const pollEvery = time.Millisecond

// The type visibility holds the state of one run of "dcann bench visible".
type visibility struct {
	nodes    []host
	sender   *client.Client
	key      jws.Signer
	provider registry.ID
	head     registry.OpID
	passport registry.ID
	now      func() time.Time
	patience time.Duration

	ack        []time.Duration
	everywhere []time.Duration
	seen       [][]time.Duration // for each node, the time until it showed each change
	report     visibleReport
	mu         sync.Mutex // guards report.Reads, report.ReadsRefused and report.FirstRefusal
}

func newVisibleCommand(a *program.Session) *cobra.Command {
	var v visibility
	var nodes []string
	var ids, key string
	var count int
	c := &cobra.Command{
		Use:   "visible --node URL,URL,… --ids FILE --accreditation-key KEY",
		Short: "measure how long a revocation takes to reach every node",
		Long: `Repeatedly suspends and reinstates the provider that dcann bench fill created. After each change, it
polls every node with bounded reads of a passport that has an accepted strand there, until the
endpoint disappears or reappears.`,
		Example:     `  dcann --registry $N1 bench visible --node $N1,$N2,$N3 --ids ids.txt --accreditation-key d/accreditation.pem`,
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Adds},
		RunE: func(c *cobra.Command, _ []string) (err error) {
			if count < 1 || v.patience <= 0 {
				return errtag.Usagef("--count must be at least 1, and --patience above 0")
			}

			if v.nodes, err = newTargets(a, nodes); err != nil {
				return err
			}
			if v.key, err = a.Keyring().LoadSigner(key); err != nil {
				return err
			}
			known, err := readBenchIDs(ids)
			if err != nil {
				return err
			}
			v.passport = registry.ID(known.at(0))
			v.now = a.Now

			if err := v.find(c.Context(), a, key); err != nil {
				return err
			}
			if err := v.run(c.Context(), count); err != nil {
				return err
			}
			return a.Show(&v.report, v.report.text)
		},
	}

	c.Flags().StringSliceVar(&nodes, "node", nil, "base URLs of the nodes to poll")
	c.Flags().StringVar(&ids, "ids", "", "identifier file written by dcann bench fill, with --accept 1 or more")
	c.Flags().StringVar(&key, "accreditation-key", "", "the registry's accreditation key file")
	c.Flags().IntVar(&count, "count", 20, "number of status changes")
	c.Flags().DurationVar(&v.patience, "patience", 30*time.Second, "how long to wait for a node before giving up")
	cli.RequireFlags(c, "node", "ids", "accreditation-key")
	return c
}

// find looks up the provider and the head of its history.
func (v *visibility) find(ctx context.Context, a *program.Session, key string) error {
	target, err := parseHost(a, a.Registry)
	if err != nil {
		return err
	}
	flags := peopleFlags{accreditation: key}
	people, err := flags.people(ctx, a, target)
	if err != nil {
		return err
	}

	if v.sender, err = a.Network().ClientWithOptions(client.Options{Timeout: a.Timeout}); err != nil {
		return err
	}
	record, err := v.sender.Record(ctx, people.provider)
	if err != nil {
		return err
	}
	v.provider = people.provider
	v.head = record.Head
	return nil
}

// The method run toggles the provider's status as often as "count" says. It toggles once more if that is needed to leave the
// provider active.
func (v *visibility) run(ctx context.Context, count int) error {
	v.seen = make([][]time.Duration, len(v.nodes))
	status := registry.OrgActive
	for i := 0; i < count || status != registry.OrgActive; i++ {
		if status == registry.OrgActive {
			status = registry.OrgSuspended
		} else {
			status = registry.OrgActive
		}
		if err := v.change(ctx, status); err != nil {
			return err
		}
	}

	r := &v.report
	r.Changes = len(v.ack)
	r.AckMillis = spanOf(v.ack)
	r.Everywhere = spanOf(v.everywhere)
	r.PollingMillis = float64(pollEvery.Microseconds()) / 1e3
	for i, n := range v.nodes {
		r.Nodes = append(r.Nodes, visibleRow{n.address, spanOf(v.seen[i])})
	}
	return nil
}

// The method change submits one status statement, and waits until every node shows the new status. Polling starts as the
// statement is sent.
func (v *visibility) change(ctx context.Context, status registry.OrgStatus) error {
	// The random reason makes each statement unique. Two identical statements within a second would be deduplicated.
	content := registry.StatusContent{Sub: v.provider, Head: v.head, Status: status, Epoch: 1, Reason: rand.Text(), Iat: v.now().Unix()}
	statement, err := content.Sign(v.key)
	if err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(ctx, v.patience)
	defer cancel()
	took := make([]time.Duration, len(v.nodes))
	errs := make([]error, len(v.nodes)+1)
	start := time.Now()
	var all sync.WaitGroup
	for i, node := range v.nodes {
		all.Go(func() {
			errs[i] = v.await(ctx, node, status == registry.OrgActive)
			took[i] = time.Since(start)
		})
	}

	_, errs[len(v.nodes)] = v.sender.Submit(ctx, []byte(statement.Compact()))
	v.ack = append(v.ack, time.Since(start))
	if errs[len(v.nodes)] != nil {
		cancel() // the submission failed, so stop waiting for the nodes
	}
	all.Wait()
	if err := errors.Join(errs...); err != nil {
		return err
	}

	for i, d := range took {
		v.seen[i] = append(v.seen[i], d)
	}
	v.everywhere = append(v.everywhere, slices.Max(took))
	return nil
}

var endpointMember = []byte(`"endpoints":`)

// The method await polls one node until the passport's strand has an endpoint (shown is true), or has none (shown is false).
func (v *visibility) await(ctx context.Context, node host, shown bool) error {
	conn := newConnection(node)
	defer conn.close()
	request := node.get(wire.PathRecords + string(v.passport))
	tick := time.Tick(pollEvery)

	for {
		status, err := conn.do(ctx, request)
		switch {
		case err != nil:
			v.polled(err.Error())
		case status != 200:
			v.polled(problemOf(status, conn.body))
		default:
			v.polled("")
			if bytes.Contains(conn.body, endpointMember) == shown {
				return nil
			}
		}

		select {
		case <-tick:
		case <-ctx.Done():
			return registry.Errorf(registry.Unavailable, "gave up waiting: the node %s does not show the submitted statement yet "+
				"(last answer: %d %.200s)",
				node.address, status, conn.body)
		}
	}
}

func (v *visibility) polled(refusal string) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.report.Reads++
	if refusal != "" {
		v.report.ReadsRefused++
		if v.report.FirstRefusal == "" {
			v.report.FirstRefusal = refusal
		}
	}
}
