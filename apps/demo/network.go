package demo

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// The last scenes add a second country and a resolver, under a root zone. The zone stays for later stories on
// the same data, because the first registry has logged it.

// abroad is the second country.
const abroad = "xy"

var boardMembers = []string{"anna", "ben", "cleo"}

// inNetwork returns the path of a file that belongs to the board, the second country or the resolver.
func (s *story) inNetwork(name string) string {
	return filepath.Join(filepath.Dir(s.dir), "network", name)
}

// quietly runs commands without printing them, and stops at the first error.
func (s *story) quietly(ctx context.Context, commands ...[]string) error {
	for _, args := range commands {
		if err := s.fleet.Dcann(ctx, io.Discard, args...); err != nil {
			return fmt.Errorf("dcann %s: %w", strings.Join(args, " "), err)
		}
	}
	return nil
}

// found makes the second country and the keys of the board. It returns the command that proposes the first
// zone.
func (s *story) found(ctx context.Context) ([]string, error) {
	free, err := freeAddresses(addressesOfNode)
	if err != nil {
		return nil, err
	}
	if err := os.RemoveAll(s.inNetwork("")); err != nil {
		return nil, err
	}
	if err := os.Mkdir(s.inNetwork(""), 0o700); err != nil {
		return nil, err
	}

	commands := [][]string{
		{"cluster", "init", "--dir", s.inNetwork(abroad), "--country", abroad, "--log-host", abroad + ".localhost",
			"--recovery-window", "2s", "--node", "n1=" + free[0] + "," + free[1], "--set", "admin=" + free[2]},
		{"zone", "key", "--out", s.inNetwork("online.pem")},
	}
	propose := []string{"init", "--test", "--threshold", "2", "--online-key", s.inNetwork("online.pem")}
	for _, name := range boardMembers {
		commands = append(commands, []string{"zone", "key", "--out", s.inNetwork(name + ".pem")})
		propose = append(propose, "--member", name+"="+s.inNetwork(name+".pem"))
	}
	return propose, s.quietly(ctx, commands...)
}

// decide has two members sign a proposal, and publishes it.
func (s *story) decide(ctx context.Context, reason string, propose ...string) error {
	s.files++
	file := filepath.Join(s.dir, fmt.Sprintf("%02d-proposal.json", s.files))
	zone := []string{"--dir", s.inNetwork("zone")}
	sign := []string{"zone", "sign", file}
	if propose[0] != "init" {
		propose = append(propose, zone...)
		sign = slices.Concat(sign, zone, []string{"--zone-root", s.inNetwork("zone/1.root.json")})
	}

	commands := [][]string{slices.Concat([]string{"zone"}, propose,
		[]string{"--reason", reason, "--decision", filepath.Base(file), "--out", file})}
	for _, name := range boardMembers[:2] {
		commands = append(commands, append(slices.Clip(sign), "--key", s.inNetwork(name+".pem")))
	}
	if err := s.quietly(ctx, commands...); err != nil {
		return err
	}

	_, err := s.run(ctx, append([]string{"zone", "publish", file, "--key", s.inNetwork("online.pem")}, zone...)...)
	return err
}

func (s *story) boardAdmits(ctx context.Context) (err error) {
	s.tell("Country xy opens a registry of one node. A board of three decides who belongs to the\n" +
		"network. Anna and Ben sign the root zone: two are enough, and one is not.")

	propose := []string{"propose", "--status", abroad + "=active"}
	if _, none := os.Stat(s.inNetwork("zone/" + federation.TimestampFile)); none != nil {
		if propose, err = s.found(ctx); err != nil {
			return err
		}
	}

	first := []string{s.fleet.dir}
	for _, n := range s.fleet.nodes {
		first = append(first, "--endpoint", n.url)
	}
	for code, cluster := range map[string][]string{string(s.country): first, abroad: {s.inNetwork(abroad)}} {
		var entry bytes.Buffer
		args := append([]string{"zone", "entry", "--operator", "Registry " + code, "--contact", "ops@example.org",
			"--cluster"}, cluster...)
		if err := s.fleet.Dcann(ctx, &entry, args...); err != nil {
			return err
		}
		if err := s.save(code+".json", entry.Bytes()); err != nil {
			return err
		}
		propose = append(propose, "--country", filepath.Join(s.dir, code+".json"))
	}

	if err := s.decide(ctx, "admitted", propose...); err != nil {
		return err
	}
	if err := s.joinNetwork(ctx); err != nil {
		return err
	}

	s.tell(fmt.Sprintf("All nodes follow the zone now; xy is at %s. A company runs a resolver,\n"+
		"which trusts only the zone's root:\n\n$ dcann %s",
		s.second.url, strings.Join(s.resolver.command(), " ")))
	return nil
}

// joinNetwork restarts the first country under the zone, and starts the second and the resolver.
func (s *story) joinNetwork(ctx context.Context) error {
	follow := []string{"--zone", s.inNetwork("zone"), "--zone-root", s.inNetwork("zone/1.root.json"), "--zone-refresh", "1s"}
	env := s.fleet.nodes[0].env
	s.second = &process{name: abroad, config: s.inNetwork(abroad + "/n1/" + nodeFile), ready: s.inNetwork("ready"),
		log: s.inNetwork("xy.log"), env: env}

	s.fleet.stop()
	s.fleet.others = []*process{s.second}
	nodes := append(slices.Clip(s.fleet.nodes), s.second)
	for _, n := range nodes {
		n.args = follow
	}
	if err := start(ctx, nodes...); err != nil {
		return err
	}

	free, err := freeAddresses(1)
	if err != nil {
		return err
	}
	s.resolver = &process{name: "resolver", url: "http://" + free[0], log: s.inNetwork("resolver.log"), env: env,
		args: append([]string{"resolver", "--data", s.inNetwork("resolver"), "--listen", free[0], "--refresh", "1s",
			"--min-free", minFree}, follow...)}
	s.fleet.others = append(s.fleet.others, s.resolver)
	return s.resolver.start()
}

// resolved asks the resolver for Bob until the answer has this text, and prints that answer.
func (s *story) resolved(ctx context.Context, text string, pick ...string) error {
	r := request{method: http.MethodGet, path: wire.RecordPath(s.bob), header: "Accept", media: wire.TypeJSON}
	fmt.Fprintf(s.out, "\n   $ curl -s %s%s\n", s.resolver.url, r.path)
	return s.until(ctx, "an answer with "+text, func() bool {
		status, err := s.try(ctx, s.resolver.url, r)
		found := err == nil && bytes.Contains(s.last, []byte(text))
		if found {
			s.show(fmt.Sprintf("%d %s", status, http.StatusText(status)), pick)
		}
		return found
	})
}

// until waits for what takes a refresh of a cache or of the zone.
func (s *story) until(ctx context.Context, what string, done func() bool) error {
	for end := time.Now().Add(patience); !done(); time.Sleep(50 * time.Millisecond) {
		if !s.resolver.running() {
			return s.resolver.why()
		}
		if ctx.Err() != nil || time.Now().After(end) {
			return s.expect(false, what)
		}
	}
	return nil
}

// inSecond runs a command at the registry of the second country.
func (s *story) inSecond(ctx context.Context, args ...string) (string, error) {
	return s.run(ctx, append(args, "--registry", s.second.url, "--retry", "1m")...)
}

func (s *story) keyFile(name string) string { return filepath.Join(s.dir, name+".pem") }

func (s *story) strandCrossesBorder(ctx context.Context) error {
	s.tell("Bob has his passport in xy, and his purchases with Vault One in xz. The vault accepts,\n" +
		"and brings the proof of its record along. The registry of xy checks that against the zone.")

	if _, err := s.key("bob"); err != nil {
		return err
	}
	id, err := s.inSecond(ctx, "passport", "create", "--rotation", s.keyFile("bob"))
	if err != nil {
		return err
	}
	s.bob = registry.ID(strings.TrimSpace(id))

	var shown string
	for _, args := range [][]string{
		{"strand", "add", "--key", s.keyFile("bob"), "--id", "purchases", "--provider", string(s.provider), "--path", "s/b0b",
			"--class", "PurchasesAndSpendingHabit", "--visibility", "public"},
		{"strand", "accept", "--key", s.keyFile("vault-sign"), "--id", "purchases", "--path", "s/b0b"},
		{"resolve"},
	} {
		if shown, err = s.inSecond(ctx, append(args, string(s.bob))...); err != nil {
			return err
		}
	}
	if err := s.expect(strings.Contains(shown, string(registry.ProviderForeign)), "the node to show no endpoint"); err != nil {
		return err
	}

	s.tell("A node answers only for its own country. The resolver proves both records, and has the endpoint.")
	return s.resolved(ctx, newVaultURL+"s/b0b/", "strands.id", "strands.endpoints", "proof")
}

func (s *story) countryIsCutOff(ctx context.Context) error {
	s.tell("The only node of xy is killed. The resolver gives its last answer for up to a day, and says so.")
	if err := s.second.kill(); err != nil {
		return err
	}
	return s.resolved(ctx, `"stale":true`, "status", "proof")
}

func (s *story) countryIsSuspended(ctx context.Context) error {
	s.tell("The board suspends xy. Now there is no answer, not even a stale one.")
	if err := s.decide(ctx, "it does not answer", "propose", "--status", abroad+"=suspended"); err != nil {
		return err
	}
	return s.resolved(ctx, wire.ProblemBase+string(registry.Suspended), "type", "detail")
}

// awaitZone waits until all nodes of both countries serve the newest zone.
func (s *story) awaitZone(ctx context.Context) error {
	newest, err := os.ReadFile(s.inNetwork("zone/" + federation.TimestampFile))
	if err != nil {
		return err
	}

	timestamp := request{method: http.MethodGet, path: wire.PathZone + federation.TimestampFile, header: "Accept", media: "*/*"}
	for _, n := range append(slices.Clip(s.fleet.nodes), s.second) {
		follows := func() bool {
			_, err := s.try(ctx, n.url, timestamp)
			return err == nil && bytes.Equal(s.last, newest)
		}
		if err := s.until(ctx, n.name+" to follow the zone", follows); err != nil {
			return err
		}
	}
	return nil
}

func (s *story) passportMoves(ctx context.Context) error {
	s.tell("The node comes back, and the board admits xy again. But Bob has had enough, and moves to xz.\n" +
		"His transfer can be undone for two seconds here; in a real country, for 72 hours.")

	if err := s.decide(ctx, "it answers again", "propose", "--status", abroad+"=active"); err != nil {
		return err
	}
	if err := start(ctx, s.second); err != nil {
		return err
	}
	if err := s.awaitZone(ctx); err != nil {
		return err
	}

	move := []string{"passport", "move", "--yes", "--key", s.keyFile("bob"), "--to", string(s.country), string(s.bob)}
	if _, err := s.inSecond(ctx, move...); err != nil {
		return err
	}

	s.tell("His identifier is the same, and his strand is still accepted. The log of xz proves it now.")
	if err := s.resolved(ctx, `/`+string(s.country)+`"`, "id", "strands.id", "strands.endpoints", "proof"); err != nil {
		return err
	}
	return s.expect(bytes.Contains(s.last, []byte(newVaultURL)), "the endpoint after the move")
}
