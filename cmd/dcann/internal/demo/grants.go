package demo

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"net/http/cookiejar"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/apps/shop"
	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/shape"
	"github.com/dcann/dcann/registry/vault"
)

// grantStory is the short story: Alice's passport leads to her vault, a shop asks, she says yes, and her vault lets
// exactly that through. The long story ends with further scenes of it.
type grantStory struct {
	out     io.Writer
	fleet   *fleet            // nodes has the two registries, others the gates, the wallet and the explorer
	env     []string          // of these processes
	vars    map[string]string // the values of $name in commands
	browser http.Client
	joined  func() error // waits for the made-up members of the coalition

	purchases []shop.Purchase // of the made-up export
}

// runGrants tells the short story, with the first node at the address listen.
func (d *demo) runGrants(ctx context.Context, listen string) error {
	if _, _, err := net.SplitHostPort(listen); err != nil {
		return cli.Usagef("--http %q: expected host:port", listen)
	}
	s, err := d.newGrantStory()
	if err != nil {
		return err
	}
	nodes := 1
	begin := s.startVaults
	if d.noStory {
		fmt.Fprint(s.out, "Two countries start on this machine. You and Corner Shop are in xz, two vaults are in xy.\n")
	} else {
		fmt.Fprint(s.out, "Two countries start on this machine. Alice and Corner Shop are in xz, two vaults are in xy.\n"+
			"The registry of xz has three nodes, each a process. Each step below runs now, and is verified.\n\n")
		nodes = 3
		begin = s.playShort
	}
	stop, err := s.open(ctx, listen, nodes)
	if err != nil {
		return err
	}
	defer stop()
	if err := begin(ctx); err != nil {
		return err
	}
	if d.once {
		fmt.Fprint(s.out, "\nThe servers have stopped. Without --once they keep running. --full shows more.\n")
		return nil
	}
	if !d.noStory {
		if err := s.startAttestor(ctx); err != nil {
			return err
		}
	}
	return s.handOver(ctx, filepath.Join(d.data, envFile))
}

// open starts the countries, that of Alice on so many nodes, and the shop. stop ends all servers of the story.
func (s *grantStory) open(ctx context.Context, listen string, nodes int) (stop func(), err error) {
	defer func() {
		if err != nil {
			s.fleet.stop()
		}
	}()
	if err := s.writeExport(); err != nil {
		return nil, err
	}
	if err := s.startCountries(ctx, listen, nodes); err != nil {
		return nil, err
	}
	stopShop, err := s.startShop(ctx)
	if err != nil {
		return nil, err
	}
	return func() {
		stopShop()
		s.fleet.stop()
	}, nil
}

// newGrantStory begins in a new directory under the data, where earlier stories may have theirs.
func (d *demo) newGrantStory() (*grantStory, error) {
	if err := os.MkdirAll(d.data, 0o700); err != nil {
		return nil, cli.Usagef("--data: %w", err)
	}
	env := filepath.Join(d.data, envFile)
	switch old, err := cli.ReadAtMost(env, maxAnswer); {
	case errors.Is(err, fs.ErrNotExist):
	case err != nil || !strings.HasPrefix(string(old), envHead):
		return nil, cli.Usagef("--data: the file %s was not written by dcann demo: expected a new directory, "+
			"or one from an earlier dcann demo",
			env)
	default: // a demonstration that was killed has left it
		if err := os.Remove(env); err != nil {
			return nil, err
		}
	}
	dir, err := newDir(d.data, "grants")
	if err != nil {
		return nil, err
	}
	jar, err := cookiejar.New(nil)
	zone := filepath.Join(dir, "zone")
	return &grantStory{out: d.Stdout, fleet: &fleet{Session: d.Session, dcann: d.dcann}, env: d.childEnv(),
		vars: map[string]string{"dir": dir, "app": d.app, "zone": zone, "root": filepath.Join(zone, "1.root.json"),
			"operator": filepath.Join(dir, home, node.AccreditationFile)},
		browser: http.Client{Jar: jar, Timeout: patience, CheckRedirect: stay}}, err
}

// stay follows no redirect, like curl.
func stay(*http.Request, []*http.Request) error {
	return http.ErrUseLastResponse
}

// step is one numbered step of a grantStory.
type step struct {
	title string
	play  func(context.Context) error
}

// play numbers the steps from first on.
func (s *grantStory) play(ctx context.Context, first int, steps []step) error {
	for i, step := range steps {
		fmt.Fprintf(s.out, "%d. %s\n", first+i, step.title)
		if err := step.play(ctx); err != nil {
			return fmt.Errorf("step %d: %w", first+i, err)
		}
	}
	return nil
}

func (s *grantStory) playShort(ctx context.Context) error {
	return s.play(ctx, 1, []step{
		{"A provider registers the endpoint of its vault, and its registry accredits it.", s.providerRegisters},
		{"Alice gets a passport. She imports three years of made-up orders into that vault.", s.aliceFillsVault},
		{"A company resolves her passport. Its DID document names her vault and her keys.", s.companyResolves},
		{"The Raft leader of her registry is killed. Her next change is still committed and proved.", s.leaderIsKilled},
		{"The shop asks for one year of her purchases. She says yes, and it reads them across the border.", s.shopReads},
		{"The shop tries its token on an older month, and on her health data. The vault refuses.", s.restIsRefused},
		{"She moves her data to another vault. The shop keeps reading, without a new grant.", s.aliceMoves},
		{"She revokes the grant. The next read is refused.", s.aliceRevokes},
		{"She sees who read what, in receipts that her vaults have signed.", s.aliceReadsReceipts},
		{"She grants access again. Then the shop is sold, and the grant does not pass to the buyer.", s.shopIsSold},
	})
}

// playUses ends the long story with offers, links and comparison.
func (s *grantStory) playUses(ctx context.Context, first int) error {
	if err := s.startVaults(ctx); err != nil {
		return err
	}
	stopJoining, err := s.startCoalition(ctx)
	if err != nil {
		return err
	}
	defer stopJoining()
	return s.play(ctx, first, []step{
		{"Alice gets a new passport. She imports three years of made-up orders into her vault.", s.aliceFillsVault},
		{"She wishes for coffee. Her own machine finds an offer, and the shop owes her money.", s.aliceAcceptsOffer},
		{"Her telephone company confirms her number, after a made-up login. The shop asks for it.", s.aliceShowsHerNumber},
		{"She compares her savings with those of " + madeUpPeople + " made-up people. The table has noise.", s.aliceCompares},
	})
}

// approve fetches a request from the shop, and grants it. It sets $link and $back.
func (s *grantStory) approve(ctx context.Context) (err error) {
	if s.vars["link"], err = s.await(ctx, s.expand("$site/ask-records"), http.StatusSeeOther); err != nil {
		return err
	}
	s.vars["back"], err = s.run(ctx, "grant approve --yes $link"+asAlice)
	return err
}

// visit opens a page of the shop with fetch, and prints its first line, which must end in want.
func (s *grantStory) visit(ctx context.Context, fetch fetcher, url string, status int, want string) error {
	s.print("$ curl -sb $jar " + url)
	text, err := fetch(ctx, s.expand(url), status)
	if err != nil {
		return err
	}
	line, _, _ := strings.Cut(text, "\n")
	s.print(line)
	if !strings.HasSuffix(line, want) {
		return fmt.Errorf("the demo expected %q, but the shop answered %s", want, text)
	}
	return nil
}

type fetcher func(ctx context.Context, url string, status int) (string, error)

func (s *grantStory) shopReads(ctx context.Context) error {
	s.print("$ link=$(curl -sc $jar $site/ask-records)\n$ back=$(dcann grant approve --yes $link)")
	if err := s.approve(ctx); err != nil {
		return err
	}
	request, err := grant.ParseLink(s.vars["link"])
	if err != nil {
		return err
	}
	s.vars["year"] = s.lastYear(request.Since)
	return s.visit(ctx, s.await, "$back", http.StatusOK, s.expand("read $year at Vault One in xy"))
}

// restIsRefused asks the gate itself, since package company sends no token outside the grant.
func (s *grantStory) restIsRefused(ctx context.Context) error {
	if _, err := s.run(ctx, "fetch grant $link $back"+asShop+" > $dir/alice.grant"); err != nil {
		return err
	}
	token, err := s.run(ctx, "token $dir/alice.grant"+asShop)
	if err != nil {
		return err
	}
	listed, err := s.run(ctx, "fetch ls $dir/alice.grant"+asShop)
	if err != nil {
		return err
	}
	s.vars["purchases"], _, _ = strings.Cut(listed, "/"+shop.Shape+"/")
	older := shape.Name{Shape: shop.Shape, Month: monthOf(s.purchases[0]), Source: "amazon"}
	if err := s.refused(ctx, "$purchases/"+older.String(), token, vault.NotFound); err != nil {
		return err
	}
	return s.refused(ctx, "$health", token, grant.OutsideGrant)
}

func (s *grantStory) refused(ctx context.Context, url, token string, want grant.Reason) error {
	s.print(`$ curl -H "Authorization: Bearer $token" ` + url)
	answer, err := s.get(ctx, s.expand(url), token)
	if err != nil {
		return err
	}
	refusal := vault.Refusal(answer)
	s.print(fmt.Sprintf("%s: %s", answer.Status, grant.ReasonOf(refusal)))
	if answer.StatusCode != vault.StatusOf(want) || !errors.Is(refusal, want) {
		return fmt.Errorf("the demo expected the refusal %s, got %s: %v", want, answer.Status, refusal)
	}
	return nil
}

func (s *grantStory) aliceMoves(ctx context.Context) error {
	if err := s.alice(ctx, "strand move purchases --to $vault2 --yes"); err != nil {
		return err
	}
	return s.visit(ctx, s.await, "$site/read", http.StatusOK, s.expand("read $year at Vault Two in xy"))
}

// aliceRevokes asks only once, because a revocation holds as soon as it is answered.
func (s *grantStory) aliceRevokes(ctx context.Context) error {
	if err := s.alice(ctx, "grant revoke $shop"); err != nil {
		return err
	}
	return s.visit(ctx, s.fetch, "$site/read", http.StatusForbidden, string(grant.Revoked))
}

func (s *grantStory) aliceReadsReceipts(ctx context.Context) error {
	s.print("$ dcann receipts")
	table, err := s.run(ctx, "receipts"+asAlice)
	if err != nil {
		return err
	}
	s.print(table)
	for event, want := range map[string]int{"granted": 2, "read": 2, "replaced": 1, "revoked": 1} {
		if got := len(regexp.MustCompile(` `+event+` +`+shop.Name+` `).FindAllString(table, -1)); got != want {
			return fmt.Errorf("the demo expected %d receipts that say %s, got %d", want, event, got)
		}
	}
	return nil
}

// shopIsSold waits for the refusal, because the gate learns of the sale from the registry.
func (s *grantStory) shopIsSold(ctx context.Context) error {
	if err := s.approve(ctx); err != nil {
		return err
	}
	if _, err := s.await(ctx, s.vars["back"], http.StatusOK); err != nil {
		return err
	}
	const sale = "org accredit --accreditation-key $operator --epoch 2 --yes $shop"
	s.print("$ dcann " + sale)
	if _, err := s.run(ctx, sale+" --registry $xz"+patiently); err != nil {
		return err
	}
	return s.visit(ctx, s.await, "$site/read", http.StatusForbidden, string(grant.EpochChanged))
}
