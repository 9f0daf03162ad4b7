package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/holder"
	"github.com/dcann/dcann/internal/plumbing/outbound"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/wallet"
)

// app is one run of dcann: its session, and what only the commands of this package need.
type app struct {
	*cli.Session
	args      []string       // as typed
	command   *cobra.Command // the command that runs
	outboxDir string         // --outbox
	trustFile string         // --trust
	zone      cli.ZoneFlags  // flags of some commands; the others have only the environment
	proofWait time.Duration  // --proof-wait
	outbox    *wallet.Outbox // set once a writing command has opened it
	same      string         // result of sameCommand for command; set before outbox

	ownKey       string         // the wallet's rotation key, if it stands in for --key
	yes          bool           // --yes
	unsigned     string         // --unsigned
	approved     holder.Effects // what approve has shown last
	allowPrivate bool           // --allow-private
}

// run executes one command line and returns its exit code. env has the form of os.Environ. Tests call run in
// place of main.
func run(ctx context.Context, args []string, stdin io.Reader, stdout, stderr io.Writer, env []string) int {
	session := &cli.Session{Stdin: stdin, Stdout: stdout, Stderr: stderr, Env: map[string]string{}, Now: time.Now, Version: buildVersion()}
	for _, entry := range env {
		if name, value, ok := strings.Cut(entry, "="); ok {
			session.Env[name] = value
		}
	}
	a := &app{Session: session, args: args}
	err := a.run(ctx)
	if err != nil {
		a.explain(err)
	}
	if a.AtEnd != nil {
		a.AtEnd()
	}
	return cli.ExitCode(err)
}

func (a *app) run(ctx context.Context) error {
	root := newRootCommand(a)
	root.SetArgs(a.args)
	if c, _, err := root.Find(a.args); err == nil {
		cli.TakeTyped(c)
	}
	c, err := root.ExecuteContextC(ctx)
	if cli.ExitCode(err) == cli.ExitUsage {
		err = cmp.Or(cli.WrongDashes(c, a.args), err)
	}
	a.closeOutbox(err == nil)
	return err
}

// again runs another command in this process, with this output and without the environment's settings. Its
// messages are dropped, and its error is returned.
func (a *app) again(ctx context.Context, stdout io.Writer, args ...string) error {
	session := &cli.Session{Stdin: strings.NewReader(""), Stdout: stdout, Stderr: io.Discard, Now: a.Now, Version: a.Version}
	return (&app{Session: session, args: args}).run(ctx)
}

// explain writes err to stderr. The kind of the problem comes first, because users look it up.
func (a *app) explain(err error) {
	kind := kindOf(err)
	var typed *registry.Error
	if a.Output != "json" {
		text := err.Error()
		if errors.As(err, &typed) { // may be the registry's text: its line ends are escaped, too
			text = strings.ReplaceAll(text, typed.Detail, cli.Visible(typed.Detail))
			if len(typed.Endpoints) > 0 {
				text += ": try --registry " + cli.Visible(typed.Endpoints[0])
			}
		}
		fmt.Fprintf(a.Stderr, "dcann: %s: %s\n", cli.Visible(string(kind)), cli.VisibleLines(outbound.Redact(text)))
		return
	}
	problem := struct {
		Kind   registry.Kind `json:"kind"`
		Detail string        `json:"detail"`
		Head   registry.OpID `json:"head,omitempty"`

		// For a write that the registry may have taken: the record that it creates or changes, the name of
		// the object that was sent, the command that finishes the write, and the file that keeps the object.
		ID     registry.ID   `json:"id,omitempty"`
		Op     registry.OpID `json:"op,omitempty"`
		Again  string        `json:"again,omitempty"`
		Outbox string        `json:"outbox,omitempty"`
	}{Kind: kind, Detail: err.Error()}
	if u, ok := errors.AsType[unanswered](err); ok {
		problem.Detail, problem.ID, problem.Op = u.cause.Error(), u.letter.ID, u.letter.Op
		if u.outbox != nil {
			problem.Again, problem.Outbox = u.letter.Command, u.outbox.Path()
		}
	}
	if errors.As(err, &typed) {
		problem.Head = typed.Head
	}
	problem.Detail = outbound.Redact(problem.Detail)
	_ = cli.WriteJSON(a.Stderr, map[string]any{"error": problem})
}

// kindOf returns the word by which users look an error up: that of a registry, or the reason of a gate.
func kindOf(err error) registry.Kind {
	if _, usage := errors.AsType[cli.UsageError](err); usage {
		return "usage"
	}
	if kind, ok := errors.AsType[registry.Kind](err); ok {
		return kind
	}
	if reason := grant.ReasonOf(err); reason != "" {
		return registry.Kind(reason)
	}
	return "error"
}
