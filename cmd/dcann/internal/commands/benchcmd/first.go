package benchcmd

import (
	"context"
	"errors"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/retry"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

func newFirstCommand(a *program.Session) *cobra.Command {
	var id string
	var since int64
	var patience time.Duration
	c := &cobra.Command{
		Use:   "first",
		Short: "measure the time until a node first answers",
		Long: `Measures how long a node takes to come back after a restart. It polls one passport, or the node's
readiness without --id, until the status is 200. It prints the milliseconds since the command
started, or since --since.`,
		Example:     `  dcann bench first --id did:dcann:xz:b… --since "$(date +%s%N)"`,
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads},
		RunE: func(c *cobra.Command, _ []string) error {
			target, err := parseHost(a, a.Registry)
			if err != nil {
				return err
			}
			path := wire.PathReady
			if id != "" {
				if _, err := registry.ParseID(id); err != nil {
					return errtag.Usagef("--id: %v", err)
				}
				path = wire.PathIdentifiers + id
			}

			start := time.Now()
			if since > 0 {
				start = time.Unix(0, since)
			}
			ctx, cancel := context.WithTimeout(c.Context(), patience)
			defer cancel()
			if err := awaitFirst(ctx, target, path); err != nil {
				return err
			}

			millis := float64(time.Since(start).Microseconds()) / 1e3
			line := strconv.AppendFloat(nil, millis, 'f', 1, 64)
			_, err = a.Stdout.Write(append(line, '\n'))
			return err
		},
	}

	c.Flags().StringVar(&id, "id", "", "passport to look up (default: poll readiness)")
	c.Flags().Int64Var(&since, "since", 0, "start time, in nanoseconds since the Unix epoch")
	c.Flags().DurationVar(&patience, "patience", time.Minute, "how long to wait before giving up")
	return c
}

// awaitFirst repeats a request every 2 ms until it succeeds. A node that is still starting refuses the connection or answers 503.
func awaitFirst(ctx context.Context, target host, path string) error {
	conn := newConnection(target)
	defer conn.close()
	request := target.get(path)

	err := retry.Run(ctx, retry.Policy{For: retry.Forever, First: 2 * time.Millisecond}, func() error {
		status, err := conn.do(ctx, request)
		if err == nil && status != 200 {
			return errors.New(problemOf(status, conn.body))
		}
		return err
	})
	if err != nil {
		return registry.Errorf(registry.Unavailable, "no answer in time; the last: %v", err)
	}
	return nil
}
