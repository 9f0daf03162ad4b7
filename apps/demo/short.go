package demo

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"

	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/node"
)

// grantStory is the short story: Alice's passport leads to her vault, a shop asks, she says yes, and her vault lets
// exactly that through. The long story ends with further scenes of it. The scenes pass on their results in the shell's
// variables.
type grantStory struct {
	sh      *shell
	servers *servers
	orders  *orders

	passport *passportScenes
	grants   *grantScenes
	uses     *useScenes
}

// runGrants tells the short story, with the first node at the address listen.
func (d *demo) runGrants(ctx context.Context, listen string) error {
	if _, _, err := net.SplitHostPort(listen); err != nil {
		return errtag.Usagef("--http %q: expected host:port", listen)
	}
	s, err := d.newGrantStory()
	if err != nil {
		return err
	}

	nodes := 1
	begin := s.servers.startVaults
	if d.noStory {
		fmt.Fprint(s.sh.out, "Starting two countries locally. You and Corner Shop are in xz, and two vaults are in xy.\n")
	} else {
		fmt.Fprint(s.sh.out, "Starting two countries locally. Alice and Corner Shop are in xz, and two vaults are in xy.\n"+
			"The xz registry runs as three processes. Each step below runs live and checks its result.\n\n")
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
		fmt.Fprint(s.sh.out, "\nThe servers have stopped. Omit --once to keep them running, or add --full for a longer demo.\n")
		return nil
	}
	if !d.noStory {
		if err := s.servers.startAttestor(ctx); err != nil {
			return err
		}
	}
	return s.handOver(ctx, filepath.Join(d.data, envFile))
}

// newGrantStory begins in a new directory under the data, where earlier stories may have theirs.
func (d *demo) newGrantStory() (*grantStory, error) {
	if err := os.MkdirAll(d.data, 0o700); err != nil {
		return nil, errtag.Usagef("--data: %w", err)
	}

	if err := removeOldEnv(filepath.Join(d.data, envFile)); err != nil {
		return nil, err
	}

	dir, err := newDir(d.data, "grants")
	if err != nil {
		return nil, err
	}

	zone := filepath.Join(dir, "zone")
	sh := &shell{out: d.Stdout, dcann: d.Dcann, vars: map[string]string{
		"dir": dir, "app": d.app, "zone": zone, "root": filepath.Join(zone, "1.root.json"),
		"operator": filepath.Join(dir, home, node.AccreditationFile),
	}}
	browser, err := newBrowser(sh)
	if err != nil {
		return nil, err
	}
	servers := &servers{sh: sh, browser: browser, fleet: &fleet{Env: d.Env}, env: d.Variables}
	orders := &orders{sh: sh}

	return &grantStory{
		sh: sh, servers: servers, orders: orders,
		passport: &passportScenes{sh: sh, browser: browser, servers: servers, orders: orders},
		grants:   &grantScenes{sh: sh, browser: browser, orders: orders},
		uses:     &useScenes{sh: sh, browser: browser, servers: servers},
	}, nil
}

// open writes Alice's made-up orders, and starts the first servers. stop ends all servers of the story.
func (s *grantStory) open(ctx context.Context, listen string, nodes int) (stop func(), err error) {
	if err := s.orders.writeExport(); err != nil {
		return nil, err
	}
	return s.servers.open(ctx, listen, nodes)
}

// handOver leaves the running servers to the reader until ctx ends. env is the file for the reader's settings.
func (s *grantStory) handOver(ctx context.Context, env string) error {
	h := handover{sh: s.sh, servers: s.servers, orders: s.orders}
	return h.run(ctx, env)
}

// step is one numbered step of a grantStory.
type step struct {
	title string
	play  func(context.Context) error
}

// play numbers the steps from first on.
func (s *grantStory) play(ctx context.Context, first int, steps []step) error {
	for i, step := range steps {
		fmt.Fprintf(s.sh.out, "%d. %s\n", first+i, step.title)
		if err := step.play(ctx); err != nil {
			return fmt.Errorf("step %d: %w", first+i, err)
		}
	}
	return nil
}

func (s *grantStory) playShort(ctx context.Context) error {
	return s.play(ctx, 1, []step{
		{"A provider registers its vault endpoint, and the registry operator accredits it.", s.passport.providerRegisters},
		{"Alice creates a passport and imports three years of sample orders into that vault.", s.passport.aliceFillsVault},
		{"A company resolves her passport. The DID document lists her vault and public keys.", s.passport.companyResolves},
		{"The Raft leader of her registry is killed. Her next update still commits and is verified.", s.passport.leaderIsKilled},
		{"The shop requests a year of her purchases. She approves, and it reads them across the border.", s.grants.shopReads},
		{"The shop tries its token on an older month and on her health data. The vault denies both.", s.grants.restIsRefused},
		{"She moves her data to another vault. The shop keeps reading, without a new grant.", s.grants.aliceMoves},
		{"She revokes the grant. The next read is denied.", s.grants.aliceRevokes},
		{"She sees who read what, in receipts signed by her vaults.", s.grants.aliceReadsReceipts},
		{"She grants access again. Then the shop is sold, and the grant does not pass to the buyer.", s.grants.shopIsSold},
	})
}

// playUses ends the long story with offers, links and comparison.
func (s *grantStory) playUses(ctx context.Context, first int) error {
	if err := s.servers.startVaults(ctx); err != nil {
		return err
	}
	stopJoining, err := s.uses.startCoalition(ctx)
	if err != nil {
		return err
	}
	defer stopJoining()

	return s.play(ctx, first, []step{
		{"Alice gets a new passport. She imports three years of made-up orders into her vault.", s.passport.aliceFillsVault},
		{"She wishes for coffee. Her own machine finds an offer, and the shop owes her money.", s.uses.aliceAcceptsOffer},
		{"Her telephone company confirms her number, after a made-up login. The shop asks for it.", s.uses.aliceShowsHerNumber},
		{"She compares her savings with those of " + madeUpPeople + " made-up people. The table has noise.", s.uses.aliceCompares},
	})
}
