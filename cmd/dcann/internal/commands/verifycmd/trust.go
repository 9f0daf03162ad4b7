package verifycmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/proving"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/internal/text"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

type trustOptions struct {
	session      *program.Session
	keys         []string
	origin, from string
}

func NewTrustCommand(s *program.Session) *cobra.Command {
	opts := &trustOptions{session: s}
	c := &cobra.Command{
		Use:   "trust [--from FILE] [--key KEY… --origin ORIGIN]",
		Short: "print a trust file for a registry's log",
		Long: `Prints a trust file (C2SP tlog-policy) with the key of a registry's log. Commands verify proofs against
the file in --trust, or trust.txt in your wallet directory.

Without flags, it fetches the key, the witnesses and their quorum from the registry: compare them
with the file that the operator has published elsewhere. With --key, it asks no node.

To replace a published file after a restore or a key change, pass that file as --from, and write to a
new file. The command asks the URL in that file, unless you give --registry. The output keeps the
file's witnesses and quorum, whatever a node says, and replaces only this country's log lines. A file
without witnesses gets the registry's, or only a warning if it has other countries' logs. The command
fails if any other file's quorum is weaker than the registry's, or needs witnesses that the registry
does not ask. During a key change, give --key twice.

The leader confirms that the log is current. If there is no leader within --retry, the command
prints the nodes' last log with a warning, as it does for a new log that has no checkpoint yet. It
fails if a restored node has not started its new log.`,
		Example: `  dcann trust > trust.txt
  dcann trust --from D/trust.txt --registry https://n1.fr.example > next-trust.txt
  dcann trust --key checkpoint-key.pem --origin registry.example/fr`,
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads},
	}
	f := c.Flags()
	f.StringVar(&opts.from, "from", "", "keep the witnesses and the quorum of this trust `file`")
	f.StringArrayVar(&opts.keys, "key", nil, "a checkpoint `key`: a key file or a Multikey")
	f.StringVar(&opts.origin, "origin", "",
		"with --key: the name of the log, HOST/COUNTRY, or HOST/COUNTRY/TIMELINE after a restore (default: the only log of --from)")
	c.RunE = func(c *cobra.Command, _ []string) error { return runTrust(c.Context(), opts) }
	return c
}

// logDescription describes a log, as given by the flags or reported by a node.
type logDescription struct {
	keys       []string
	witnesses  string // witness and quorum lines in trust file format; may be empty
	checkpoint string // the node's latest checkpoint, with cosignatures; set only if a leader confirmed it
}

func runTrust(ctx context.Context, opts *trustOptions) error {
	s := opts.session
	var old []byte
	// An empty --from must cause an error, because it may come from an unset shell variable.
	if s.Command.Flags().Changed("from") {
		file, err := proving.LoadTrustFile(opts.from)
		if err != nil {
			return err
		}
		old = file.Text
		if logs := file.Logs(); len(logs) == 1 && len(opts.keys) > 0 {
			opts.origin = cmp.Or(opts.origin, logs[0].Origin)
		}
		if urls := registryURLs(file.Trust); len(urls) > 0 && !s.Command.Flags().Changed("registry") {
			s.Registry = strings.Join(urls, ",")
		}
	}

	log, err := describeLog(ctx, opts)
	if err != nil {
		return err
	}

	var file string
	if old != nil {
		file, err = replaceLogs(string(old), log.keys)
	} else {
		file, err = firstTrust(log.keys, log.witnesses)
	}
	if err != nil {
		return program.ClassifyConfigError(err)
	}

	askedNode := len(opts.keys) == 0
	var notes []string
	if askedNode && old != nil {
		var notice string
		if file, notice, err = fitQuorum(file, log); err != nil {
			return err
		}
		if notice != "" {
			s.Say("%s", notice)
		}
		warnOfOtherURL(ctx, s, file, log.keys[0])
	}
	if askedNode {
		notes = append(notes, "this key comes from the registry itself and is unverified: "+
			"compare it with the one that its operator has published")
	}
	if old == nil && log.witnesses == "" {
		notes = append(notes, "the file requires no witness: to replace a file that does, pass that one as --from")
	}
	if notes != nil {
		s.Say("%s", strings.Join(notes, "; "))
	}
	return s.Show(map[string]string{"key": log.keys[0], "trust": file}, func(w io.Writer) { fmt.Fprint(w, text.EscapeControlsKeepingNewlines(file)) })
}

// registryURLs returns the URLs in a trust file's log lines. It returns none if the file has the logs of several countries.
func registryURLs(trust *proof.Trust) (urls []string) {
	logs := trust.Logs()
	for _, log := range logs {
		if log.Country != logs[0].Country {
			return nil
		}
		urls = append(urls, log.URLs...)
	}
	return slices.Compact(urls)
}

// warnOfOtherURL checks the URL that the trust file lists for the given key. It warns if that URL does not serve the key's log,
// for example because the server was lost. This is not an error, because during a restore the public URL is not yet reachable.
func warnOfOtherURL(ctx context.Context, s *program.Session, file, key string) {
	_, rest, _ := strings.Cut(file, "log "+key)
	url, _, _ := strings.Cut(rest, "\n")
	url = strings.TrimSpace(url)
	if url == "" || url == s.Registry {
		return
	}

	about, err := describeNode(ctx, s, url)
	if err == nil && key != about.CheckpointKey && key != about.NextCheckpointKey {
		err = errors.New("it states another log")
	}
	if err != nil {
		s.Say("WARNING: the output keeps the URL %s, which does not serve this log now: %v. "+
			"If that server is gone, correct the URL before you publish the file", outbound.RedactURL(url), err)
	}
}

// describeLog returns the log given by --key and --origin. Without those flags, it queries the registry.
func describeLog(ctx context.Context, opts *trustOptions) (log logDescription, _ error) {
	s := opts.session
	if (len(opts.keys) == 0) != (opts.origin == "") {
		return log, errtag.Usagef("dcann trust needs both --key and --origin, or neither")
	}

	for _, arg := range opts.keys {
		key, err := verifierKey(s, arg, opts.origin)
		if err != nil {
			return log, err
		}
		log.keys = append(log.keys, key)
	}
	if log.keys != nil {
		return log, nil
	}

	c, err := s.Network().ClientWithOptions(client.Options{Timeout: s.Timeout, Retry: s.Retry, Consistency: wire.Linearizable})
	if err != nil {
		return log, err
	}
	defer c.Close()
	return currentLog(ctx, s, c)
}

func verifierKey(s *program.Session, arg, origin string) (string, error) {
	text, _, err := s.Keyring().ResolvePublicKey(arg)
	if err != nil {
		return "", err
	}
	public, err := jws.ParseMultikey(string(text))
	if err != nil {
		return "", err
	}
	key, err := proof.VerifierKey(origin, public)
	return key, program.ClassifyConfigError(err)
}

// currentLog returns the log that the registry currently signs. The client c must make linearizable reads, which wait for a
// leader. The wait is needed because a restored node reports the old log's key until its first leader starts the new log.
func currentLog(ctx context.Context, s *program.Session, c *client.Client) (logDescription, error) {
	key, err := c.CheckpointKey(ctx)
	if errors.Is(err, client.ErrNoLog) {
		return unconfirmedLog(ctx, s, fmt.Errorf("%w. dcann cluster status says why, as when its witnesses are down", err))
	}
	if err != nil {
		return logDescription{}, err
	}

	b, err := c.SubjectBundle(ctx, merkle.ZoneKey(), false)
	if err != nil {
		err = fmt.Errorf("the registry cannot confirm that its log is still in use: %w", err)
		if errors.Is(err, registry.Unavailable) {
			return unconfirmedLog(ctx, s, err)
		}
		return logDescription{}, err
	}
	present, err := b.Checkpoint()
	if err != nil {
		return logDescription{}, err
	}

	if !strings.HasPrefix(key, present.Origin+"+") {
		if key, err = c.CheckpointKey(ctx); err != nil {
			return logDescription{}, err
		}
	}
	if !strings.HasPrefix(key, present.Origin+"+") {
		return logDescription{}, registry.Errorf(registry.Unavailable,
			"the registry signs the log %s, but a node still states the key of another: try again", present.Origin)
	}

	about, err := c.Registry(ctx)
	return logDescription{keys: []string{key}, witnesses: about.Witnesses, checkpoint: present.Note}, err
}

// unconfirmedLog returns the newest log that the nodes report, for use when no leader can confirm the log. It queries all nodes,
// because a node from before a restore may still be running. It fails if any node reports a pending restore. It also fails if
// none of the nodes says whether a restore is pending.
func unconfirmedLog(ctx context.Context, s *program.Session, unconfirmed error) (logDescription, error) {
	urls := strings.Split(s.Registry, ",")
	descriptions := make([]wire.Registry, len(urls))
	var work sync.WaitGroup
	for i, url := range urls {
		work.Go(func() { descriptions[i], _ = describeNode(ctx, s, url) }) // ignore a node that is down
	}
	work.Wait()

	var key, witnesses string
	var latestTimeline uint64
	ruledOut := false
	isNew := false
	for i, about := range descriptions {
		if about.RestorePending != nil {
			if *about.RestorePending {
				return logDescription{}, fmt.Errorf("%w. %s was restored or recovered, and its new log begins once it has a leader",
					unconfirmed, outbound.RedactURL(strings.TrimSpace(urls[i])))
			}
			ruledOut = true
		}

		stated := cmp.Or(about.CheckpointKey, about.NextCheckpointKey)
		origin, _, _ := strings.Cut(stated, "+")
		if _, timeline := proof.SplitOrigin(origin); stated != "" && timeline >= latestTimeline {
			if timeline > latestTimeline || witnesses == "" { // a read replica may not know the witnesses
				witnesses = about.Witnesses
			}
			key = stated
			isNew = about.CheckpointKey == ""
			latestTimeline = timeline
		}
	}

	if ctx.Err() != nil {
		return logDescription{}, unconfirmed
	}
	if key == "" {
		return logDescription{}, fmt.Errorf("%w. With --key and --origin, this command asks no node", unconfirmed)
	}
	if !ruledOut {
		return logDescription{}, fmt.Errorf("%w. No node says whether it was restored: upgrade the nodes, or wait for a leader", unconfirmed)
	}

	if isNew && witnesses != "" {
		s.Say("the registry's new log has no checkpoint until its witnesses cosign it, and they need this file for that. " +
			"If they have it already, dcann cluster status says what is wrong, as when the witnesses are down")
	} else {
		s.Say("WARNING: %v. This is the last log that these nodes know: if other nodes were restored, it has ended", unconfirmed)
	}
	return logDescription{keys: []string{key}, witnesses: witnesses}, nil
}

// describeNode fetches a node's description without retrying, because --retry has already been used up.
func describeNode(ctx context.Context, s *program.Session, url string) (wire.Registry, error) {
	c, err := s.Network().ClientForURL(url, "--registry", client.Options{Timeout: s.Timeout})
	if err != nil {
		return wire.Registry{}, err
	}
	defer c.Close()
	return c.Registry(ctx)
}
