package demo

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/node"
)

// story holds the servers and the scenes of both stories. Scenes pass results to each other in the shell's variables.
type story struct {
	sh      *shell
	servers *servers
	orders  *orders

	passport *passportScenes
	grants   *grantScenes
	faults   *faultScenes
	uses     *useScenes

	played int // the number of steps run so far
}

// newStory creates a story in a new subdirectory of o.Data, next to those of earlier runs. It also writes Alice's sample orders.
func newStory(env Env, o Options) (*story, error) {
	if err := os.MkdirAll(o.Data, 0o700); err != nil {
		return nil, errtag.Usagef("--data: %w", err)
	}

	if err := removeOldEnv(filepath.Join(o.Data, envFile)); err != nil {
		return nil, err
	}

	dir, err := newDir(o.Data, "grants")
	if err != nil {
		return nil, err
	}

	zone := filepath.Join(dir, "zone")
	sh := &shell{out: env.Stdout, dcann: env.Dcann, vars: map[string]string{
		"dir": dir, "app": o.App, "zone": zone, "root": filepath.Join(zone, "1.root.json"),
		"operator": filepath.Join(dir, home, node.AccreditationKeyFile),
	}}
	browser, err := newBrowser(sh)
	if err != nil {
		return nil, err
	}
	servers := &servers{sh: sh, browser: browser, fleet: &fleet{Env: env}, env: env.Variables}
	// The long story changes the root zone and moves a passport. Shorten the refresh interval and the recovery window for those
	// steps.
	if o.Full {
		servers.env = append(servers.env, "DCANN_ZONE_REFRESH=1s")
		servers.policyAbroad = " --recovery-window 2s"
	}
	orders := &orders{sh: sh}
	if err := orders.writeExport(); err != nil {
		return nil, err
	}

	return &story{
		sh: sh, servers: servers, orders: orders,
		passport: &passportScenes{sh: sh, browser: browser, servers: servers, orders: orders},
		grants:   &grantScenes{sh: sh, browser: browser, orders: orders},
		faults:   &faultScenes{sh: sh, browser: browser, servers: servers},
		uses:     &useScenes{sh: sh, browser: browser, servers: servers},
	}, nil
}

// step is one numbered step of a story.
type step struct {
	title string
	play  func(context.Context) error
}

func (s *story) play(ctx context.Context, steps []step) error {
	for _, step := range steps {
		s.played++
		fmt.Fprintf(s.sh.out, "%d. %s\n", s.played, step.title)
		if err := step.play(ctx); err != nil {
			return fmt.Errorf("step %d: %w", s.played, err)
		}
	}
	return nil
}

// firstSteps returns the steps with which both stories begin.
func (s *story) firstSteps() []step {
	return []step{
		{"A provider registers its vault endpoint, and the registry operator accredits it.", s.passport.providerRegisters},
		{"Alice creates a passport and imports three years of sample orders into that vault.", s.passport.aliceFillsVault},
		{"A company resolves her passport. The DID document lists her vault and public keys.", s.passport.companyResolves},
		{"The Raft leader of her registry is killed. Her next update still commits and is verified.", s.passport.leaderIsKilled},
	}
}

func (s *story) playShort(ctx context.Context) error {
	return s.play(ctx, append(s.firstSteps(), []step{
		{"The shop requests a year of her purchases. She approves, and it reads them across the border.", s.grants.shopReads},
		{"The shop tries its token on an older month and on her health data. The vault denies both.", s.grants.restIsRefused},
		{"She moves her data to another vault. The shop keeps reading, without a new grant.", s.grants.aliceMoves},
		{"She revokes the grant. The next read is denied.", s.grants.aliceRevokes},
		{"She sees who read what, in receipts signed by her vaults.", s.grants.aliceReadsReceipts},
		{"She grants access again. Then the shop is sold, and the grant does not pass to the buyer.", s.grants.shopIsSold},
	}...))
}

func (s *story) playLong(ctx context.Context) error {
	err := s.play(ctx, append(s.firstSteps(), []step{
		{"Bob has a key for every day, and a stronger one in a safe. A thief steals the first, and takes over.", s.faults.keyIsStolen},
		{"Bob undoes that with the key from the safe. The theft stays on record, and the thief is locked out.", s.faults.bobRecovers},
		{"A company verifies Bob's record offline, with the registry's public key. An altered proof fails.", s.faults.proofIsAltered},
		{"An intruder changes the shop's domain in one node's store. A client that verifies catches it.", s.faults.storeIsAltered},
	}...))
	if err != nil {
		return err
	}

	stopJoining, err := s.uses.startCoalition(ctx)
	if err != nil {
		return err
	}
	defer stopJoining()

	return s.play(ctx, []step{
		{"Alice wishes for coffee. Her own machine finds an offer, and the shop owes her money.", s.uses.aliceAcceptsOffer},
		{"Her telephone company confirms her number, after a made-up login. The shop asks for it.", s.uses.aliceShowsHerNumber},
		{"She compares her savings with those of " + madeUpPeople + " made-up people. The table has noise.", s.uses.aliceCompares},
		{"Carol creates a passport in xy, with a strand at Vault One. The company resolves it.", s.faults.carolRegisters},
		{"The only node of xy is killed. The resolver serves its cache for up to a day, and says so.", s.faults.countryIsCutOff},
		{"Two of the board's three members suspend xy. Now the resolver serves not even that.", s.faults.countryIsSuspended},
		{"The board admits xy again, but Carol moves to xz. Her identifier stays, and leads across the border.", s.faults.carolMoves},
	})
}
