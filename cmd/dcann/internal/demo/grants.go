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

	"github.com/go-json-experiment/json"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/apps/shop"
	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/shape"
	"github.com/dcann/dcann/registry/vault"
)

// grantStory is the short story: a shop asks, Alice says yes, and her vault lets exactly that through.
type grantStory struct {
	out     io.Writer
	fleet   *fleet            // nodes has the two registries, others the gates, the wallet and the explorer
	env     []string          // of these processes
	vars    map[string]string // the values of $name in commands
	browser http.Client
	joined  func() error // waits for the made-up members of the coalition

	purchases []shop.Purchase // of the made-up export
}

const health = `{"allergy":"nuts"}`

// runGrants starts the parties, the first registry at the address listen, and tells the story of a grant.
func (d *demo) runGrants(ctx context.Context, listen string) error {
	if _, _, err := net.SplitHostPort(listen); err != nil {
		return cli.Usagef("--http %q: expected host:port", listen)
	}
	s, err := d.newGrantStory()
	if err != nil {
		return err
	}
	s.vars["app"] = d.app
	if d.noStory {
		fmt.Fprint(s.out, "Two countries start on this machine. You and Corner Shop are in xz, two vaults are in xy.\n")
	} else {
		fmt.Fprint(s.out, "Two countries start on this machine. Alice and Corner Shop are in xz, two vaults are in xy.\n"+
			"Registries and vaults are processes of their own. Each step below is done now, and verified.\n\n")
	}
	if err := s.writeExport(); err != nil {
		return err
	}
	defer s.fleet.stop()
	if err := s.startCountries(ctx, listen); err != nil {
		return err
	}
	if err := s.startVaults(ctx); err != nil {
		return err
	}
	stopShop, err := s.startShop(ctx)
	if err != nil {
		return err
	}
	defer stopShop()
	if !d.noStory {
		stopJoining, err := s.startCoalition(ctx)
		if err != nil {
			return err
		}
		defer stopJoining()
		if err := s.play(ctx); err != nil {
			return err
		}
	}
	if d.once {
		fmt.Fprint(s.out, "\nAll has ended. Without --once it keeps running for you. --full tells the registry's story.\n")
		return nil
	}
	return s.handOver(ctx, filepath.Join(d.data, envFile))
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
		return nil, cli.Usagef("--data: %s is not a file of dcann demo: expected a new directory, or one of an earlier dcann demo", env)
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
		vars: map[string]string{"dir": dir, "zone": zone, "root": filepath.Join(zone, "1.root.json"),
			"operator": filepath.Join(dir, home, node.AccreditationFile)},
		browser: http.Client{Jar: jar, Timeout: patience, CheckRedirect: stay}}, err
}

// stay follows no redirect, like curl.
func stay(*http.Request, []*http.Request) error {
	return http.ErrUseLastResponse
}

func (s *grantStory) play(ctx context.Context) error {
	for i, scene := range []struct {
		title string
		play  func(context.Context) error
	}{
		{"Alice gets a passport. She imports three years of made-up orders, and stores health data too.", s.aliceFillsVault},
		{"The shop asks for one year of her purchases. She says yes, and it reads them across the border.", s.shopReads},
		{"The shop tries its token on an older month, and on her health data. The vault refuses.", s.restIsRefused},
		{"She changes her vault. The shop reads on, and need not ask again.", s.aliceMoves},
		{"She takes her permission back. The next read is refused.", s.aliceRevokes},
		{"She sees who read what. Her vaults have signed each line.", s.aliceReadsReceipts},
		{"She wishes for coffee. Her own machine finds an offer, and the shop owes her money.", s.aliceAcceptsOffer},
		{"She says yes once more. Then the shop is sold, and her permission does not pass to the buyer.", s.shopIsSold},
		{"Her telephone company confirms her number, after a made-up login. The shop asks for it.", s.aliceShowsHerNumber},
		{"She compares her savings with those of " + madeUpPeople + " made-up people. The table has noise.", s.aliceCompares},
	} {
		fmt.Fprintf(s.out, "%d. %s\n", i+1, scene.title)
		if err := scene.play(ctx); err != nil {
			return fmt.Errorf("step %d: %w", i+1, err)
		}
	}
	return nil
}

func (s *grantStory) aliceFillsVault(ctx context.Context) error {
	if err := errors.Join(s.importExport(ctx), os.WriteFile(s.path("allergies.json"), []byte(health), 0o600)); err != nil {
		return err
	}
	if err := s.alice(ctx, "wallet init --sheet $dir/sheet.txt", "vault add purchases --class "+shop.Class+" --provider $vault",
		"vault put purchases $records/purchase"); err != nil {
		return err
	}
	added, err := s.run(ctx, "vault add health --class Health -o json"+asAlice)
	if err != nil {
		return err
	}
	var strand struct {
		Path string `json:"path"`
	}
	if err := json.Unmarshal([]byte(added), &strand); err != nil || strand.Path == "" {
		return fmt.Errorf("expected a strand with its path, got %s", added)
	}
	s.vars["health"] = s.vars["vault_url"] + strand.Path + "/allergies.json"
	return s.runAll(ctx, "vault put health $dir/allergies.json"+asAlice)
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
		return fmt.Errorf("expected %q; the shop answered %s", want, text)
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
		return fmt.Errorf("expected the refusal %s, got %s: %v", want, answer.Status, refusal)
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
			return fmt.Errorf("expected %d receipts that say %s, got %d", want, event, got)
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
