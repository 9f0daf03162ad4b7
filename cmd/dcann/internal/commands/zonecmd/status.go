package zonecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/federation/board"
	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/internal/retry"
	"github.com/dcann/dcann/internal/text"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/resolver"
)

// The type status is the output of "dcann zone status" and "dcann zone verify".
type status struct {
	Roles     [4]federation.Role           `json:"roles"`
	Warnings  []string                     `json:"warnings"`
	Board     *board.Board                 `json:"board"`
	Zone      federation.Countries         `json:"zone"`
	Inspected map[registry.Country]finding `json:"inspected,omitempty"`
}

// A finding is the result of inspecting one registry.
type finding struct {
	Kind     resolver.Kind `json:"kind,omitzero"` // empty if all is well
	Detail   string        `json:"detail"`
	Evidence string        `json:"evidence,omitzero"` // path of a file for "dcann evidence"

	// NodeWarnings are the warnings from the node's /readyz. They are fetched after a failure, and are not verified.
	NodeWarnings []string `json:"nodeWarnings,omitempty"`
}

func statusOf(z *federation.Zone, now time.Time) status {
	return status{Roles: z.Roles, Warnings: z.Warnings(now), Board: board.FromZone(z), Zone: z.Countries}
}

func (st status) show(s *program.Session) error {
	return s.Show(st, func(w io.Writer) {
		line := func(name, format string, args ...any) {
			_ = program.PrintLine(w, "%-10s %s", name, fmt.Sprintf(format, args...))
		}

		for _, r := range st.Roles {
			line(r.Name, "version %d, %s left, until %s",
				r.Version, federation.Countdown(max(0, r.Expires.Sub(s.Now()))), r.Expires.Format(time.RFC3339))
		}
		line("board", "%d of %s", st.Board.Threshold, strings.Join(slices.Sorted(maps.Keys(st.Board.Members)), ", "))
		line("quorum", "other countries: %d; auditors: %d of %d",
			st.Zone.Quorum.Witnesses, st.Zone.Quorum.Auditors, len(st.Zone.Auditors))

		for _, c := range st.Zone.Countries {
			line(string(c.Code), "%s: %s", c.Operator, c.Status)
			if f, ok := st.Inspected[c.Code]; ok {
				line("", "%s: %s", cmp.Or(f.Kind, "proved"), f.Detail)
				if f.Evidence != "" {
					line("", "evidence: %s", f.Evidence)
				}
				for _, warning := range f.NodeWarnings {
					line("", "a node says: %s", text.EscapeControls(warning))
				}
			}
		}

		for _, warning := range st.Warnings {
			line("WARNING", "%s", warning)
		}
	})
}

func newStatusCommand(s *program.Session) *cobra.Command {
	c := &cobra.Command{
		Use:   "status --zone URL --zone-root FILE",
		Short: "show the zone, and check each country against its witnesses",
		Long: `Refreshes the copy of the zone in your wallet directory, and shows its countries and when its files
expire. To detect split views, it asks each registry to prove its checkpoint and zone version, and
compares them with what the other countries have cosigned. Evidence is saved for dcann evidence.
If a check fails, it adds the warnings of that country's nodes. -o json prints the whole zone.

The exit code is 1 if a registry's response is invalid, 3 if one is missing or stale, and otherwise
0.`,
		Example:     `  dcann zone status --zone https://zone.example --zone-root 1.root.json`,
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads},
	}

	s.Zone.AddTo(c.Flags())
	c.RunE = func(c *cobra.Command, _ []string) error {
		f, err := s.AwaitZoneFollower(c.Context())
		if err != nil {
			return err
		}

		st := statusOf(f.Zone(), s.Now())
		st.Inspected = inspect(c.Context(), s, f)
		return cmp.Or(st.show(s), st.failure())
	}
	return c
}

// inspect checks the registry of every serving country, 16 at a time.
func inspect(ctx context.Context, s *program.Session, zone *federation.Follower) map[registry.Country]finding {
	r := resolver.New(zone, resolver.Options{Cache: s.ResolverDir(), Timeout: s.Timeout, Now: s.Now})
	found := map[registry.Country]finding{}
	turns := make(chan struct{}, 16)
	var mu sync.Mutex
	var work sync.WaitGroup

	for _, c := range zone.Zone().Countries.Countries {
		if !c.Serves() {
			continue
		}
		turns <- struct{}{}
		work.Go(func() {
			f, err := retry.Do(ctx, s.RetryPolicy(retry.IfErrorIs(resolver.Unreachable)), func() (finding, error) {
				p, followed, err := r.Inspect(ctx, c.Code)
				return finding{Detail: fmt.Sprintf("%s has size %d and the quorum %q; it follows version %d of the zone",
					p.Origin, p.Size, p.Quorum, followed.Targets.Version)}, err
			})
			if e, failed := errors.AsType[*resolver.Error](err); failed {
				f.Kind = e.Kind
				f.Detail = e.Detail
				if e.Lie != nil {
					f.Evidence = s.ResolverDir().Path(resolver.Evidence, resolver.EvidenceKey(e.Lie.Origin, e.Lie.Evidence.Claim))
				}
				f.NodeWarnings = nodeWarnings(ctx, c.Endpoints, zone.Transport())
			}

			<-turns
			mu.Lock()
			defer mu.Unlock()
			found[c.Code] = f
		})
	}
	work.Wait()
	return found
}

func (st status) failure() (err error) {
	for _, code := range slices.Sorted(maps.Keys(st.Inspected)) {
		switch kind := st.Inspected[code].Kind; {
		case kind == resolver.Unverifiable:
			return registry.Errorf(registry.Unverifiable, "country %s returned an invalid answer", code)
		case kind != "":
			err = registry.Errorf(registry.Unavailable, "the check of the registry of country %s failed: %s", code, kind)
		}
	}
	return err
}

func newVerifyCommand(s *program.Session) *cobra.Command {
	var flags program.ZoneFlags
	c := &cobra.Command{
		Use:   "verify --zone URL --zone-root FILE",
		Short: "verify a zone's files as a new client would",
		Long: `Verifies each --zone location: all signatures from the pinned root onwards, the times, and the rules
for countries. It queries no registry and keeps no state, so it cannot detect a rollback.`,
		Example:     `  dcann zone verify --zone /srv/zone --zone-root 1.root.json`,
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads},
	}

	flags.AddTo(c.Flags())
	c.RunE = func(c *cobra.Command, _ []string) error {
		config, err := flags.Config(s)
		if err != nil {
			return err
		}

		transport, _ := s.Network().Transport() // flags.Config has already validated these settings
		ctx, cancel := context.WithTimeout(c.Context(), cmp.Or(s.Timeout, time.Minute)+s.Retry)
		defer cancel()

		var all []*federation.Zone
		for _, source := range config.Sources {
			z, err := federation.Verify(ctx, config.Root, federation.SourceAt(source, s.Network().WithRetries(transport)), s.Now())
			for _, other := range all {
				if err == nil && z.Version.Contradicts(other.Version) {
					err = z.CheckBoardFollows(other)
				}
			}
			all = append(all, z)
			if err != nil {
				return program.ClassifyConfigError(fmt.Errorf("%s: %w", outbound.RedactURL(source), err))
			}
		}
		return statusOf(all[0], s.Now()).show(s)
	}
	return c
}

func newTrustCommand(s *program.Session) *cobra.Command {
	c := &cobra.Command{
		Use:   "trust --zone URL --zone-root FILE COUNTRY",
		Short: "print a country's trust file from the zone",
		Long: `Prints the trust file that clients use for a country by default. Use it with dcann verify and
evidence, or edit it. If dcann resolve has both a zone and a trust file, the file decides which
signatures its countries need.

The zone's other logs are listed in lines that start with #dcann-former-log. Their keys are used
only for the earlier history of moved passports.`,
		Example:     `  dcann zone trust --zone https://zone.example --zone-root 1.root.json fr > trust.txt`,
		Args:        cli.ExactArgs("COUNTRY"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads},
	}

	s.Zone.AddTo(c.Flags())
	c.RunE = func(c *cobra.Command, args []string) error {
		f, err := s.AwaitZoneFollower(c.Context())
		if err != nil {
			return err
		}

		code := registry.Country(args[0])
		_, err = f.Registry(c.Context(), code)
		if f.Zone().Find(code) == nil {
			return registry.Errorf(registry.NotFound, "the root zone has no country %.8q", code)
		}
		// Only warn, because the user may need the trust file to check evidence against a suspended country.
		if err != nil {
			s.Say("WARNING: %v", err)
		}

		text := string(f.Zone().TrustFile(f.Zone().Find(code)))
		former := formerLogLines(f.Zone(), code)
		if len(text)+len(former) <= proof.MaxTrust {
			text += former
		} else {
			s.Say("WARNING: the other countries' logs do not fit into a trust file, so this file verifies no passport " +
				"that has moved: use dcann resolve with the zone for those")
		}
		return s.Show(map[string]string{"trust": text}, func(w io.Writer) { fmt.Fprint(w, text) })
	}
	return c
}

// formerLogLines returns trust file lines for the logs that the home country's trust file omits: other countries' logs, and ended
// logs. A passport may have earlier history in any of them.
func formerLogLines(z *federation.Zone, home registry.Country) string {
	var lines strings.Builder
	for _, c := range z.Countries.Countries {
		foreign := c.Code != home
		for _, log := range c.Logs {
			if foreign || log.Ended {
				lines.WriteString(proof.FormerLogLine(log.Key))
			}
			if foreign && log.Successor != "" {
				origin, _, _ := strings.Cut(log.Key, "+")
				lines.WriteString(proof.SuccessorLine(origin, log.Successor))
			}
		}
	}
	return lines.String()
}
