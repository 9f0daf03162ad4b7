package clitest

import (
	"net/http"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/root"
	"github.com/dcann/dcann/internal/backups"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// dataRules lists the rules about stored data for one kind of server. Each field holds a test, or the reason why the rule does
// not apply.
type dataRules struct {
	BackupsAreEncrypted, NamedRestoreBringsChanges, RestoreRevivesNoSecret, RollbackIsNoticed, LossIsNoticed dataRule

	CloneBackupCausesNoHold, BackupNoticesRollback dataRule
}

type dataRule struct {
	test   func(t *testing.T, server string)
	exempt string
}

var (
	encrypts           = dataRule{test: checkBackupsAreEncrypted}
	noticesLoss        = dataRule{test: checkLossIsNoticed}
	ignoresCloneBackup = dataRule{test: checkCloneBackupCausesNoHold}
	hasNoBackups       = dataRule{exempt: "it has no backups"}
	onlyPublic         = dataRule{exempt: "it stores only what it can fetch again"}
	withoutBackup      = dataRules{hasNoBackups, hasNoBackups, hasNoBackups, hasNoBackups, noticesLoss, hasNoBackups, hasNoBackups}
	withoutData        = dataRules{onlyPublic, onlyPublic, onlyPublic, onlyPublic, onlyPublic, onlyPublic, onlyPublic}
)

var rulesByServer = map[string]dataRules{
	"node": {encrypts, dataRule{test: checkNamedNodeRestore}, dataRule{exempt: "its keys are files, which no backup has"},
		dataRule{test: checkNodeRollback}, dataRule{test: checkRebuiltNodeWaits},
		ignoresCloneBackup, dataRule{test: checkBackupNoticesNodeRollback}},
	"gate": {encrypts, dataRule{test: checkNamedGateRestore}, dataRule{test: checkGateSecretIsNew},
		dataRule{test: checkGateRollback}, noticesLoss, ignoresCloneBackup, dataRule{test: checkBackupNoticesGateRollback}},
	"connector": {encrypts, dataRule{exempt: "it has only full backups"}, dataRule{test: checkLoginKeysAreNew},
		dataRule{test: checkConnectorRollback}, noticesLoss,
		ignoresCloneBackup, dataRule{test: checkBackupNoticesConnectorRollback}},
	"attestor": withoutBackup, "coalition": withoutBackup, "witness": withoutBackup, "auditor": withoutBackup,
	"resolver": withoutData, "wallet": withoutData, "keeper": withoutData,
}

func TestEveryServerFollowsBackupAndDataLossRules(t *testing.T) {
	t.Parallel()
	for _, kind := range root.ServerKinds() {
		rules := rulesByServer[kind.Name]
		flags := kind.NewSettings(new(program.Session)).Flags
		if flags.Lookup("backup-dir") != nil && rules.BackupsAreEncrypted.test == nil {
			t.Errorf("the %s has backups: expected a test of their encryption", kind.Name)
		}

		for field, value := range reflect.ValueOf(rules).Fields() {
			switch rule := value.Interface().(dataRule); {
			case rule.test != nil:
				t.Run(kind.Name+"/"+field.Name, func(t *testing.T) {
					inVirtualTime(t, func(t *testing.T) { rule.test(t, kind.Name) })
				})
			case rule.exempt == "":
				t.Errorf("rulesByServer has neither a test of %s for the %s, nor an exemption", field.Name, kind.Name)
			}
		}
	}
}

var (
	backupWords      = map[string]string{"node": "backup", "gate": "gate backup", "connector": "connector backup"}
	incrementalFlags = map[string]string{"node": "--changes", "gate": "--journal"}
)

func newRecipient(t *testing.T) string {
	_, recipient, err := backups.GenerateAgeKey()
	if err != nil {
		t.Fatal(err)
	}
	return recipient
}

func checkBackupsAreEncrypted(t *testing.T, name string) {
	c := newRealCountry(t)
	s := c.server(name)
	s.start()
	c.resultOf("config check %s", s.config).expect(program.ExitOK, "backup-recipients is not set")

	backUp := func(flags string) commandResult {
		time.Sleep(time.Second)
		return c.resultOf("%s --config %s %s", backupWords[name], s.config, flags)
	}
	jobs := []string{"--min-free 0"}
	if incremental, ok := incrementalFlags[name]; ok {
		jobs = append(jobs, "--min-free 0 "+incremental)
	}
	files := func() []string { return rogue.Must(filepath.Glob(s.backups + "/*")) }

	// Without "--recipient none", the command must refuse to write an unencrypted backup, whether or not the existing backups are
	// encrypted.
	backUp("--min-free 0 --recipient "+newRecipient(t)).expect(program.ExitOK, ".age")
	backUp("--min-free 0 --recipient none").expect(program.ExitOK)
	backUp("--recipient none --to " + s.backups + "/day-0.backup").expect(program.ExitOK)
	earlier := files()
	for _, flags := range append([]string{"--to " + s.backups + "/day-1.backup"}, jobs...) {
		if r := backUp(flags).expect(program.ExitUsage, "nothing was written", "age-keygen", "none"); r.stdout != "" {
			t.Errorf("%s: a refused backup has printed %d bytes", flags, len(r.stdout))
		}
	}
	if !slices.Equal(files(), earlier) {
		t.Errorf("after the refusals, the directory has %q, want %q", files(), earlier)
	}

	// This server has made backups before, but its next ones will fail because backup-recipients is not set. "config check" must
	// report the problem, so that the operator is warned before an upgrade.
	c.resultOf("config check %s", s.config).expect(program.ExitUsage, "backup-recipients is not set", "age-keygen", "none")

	// With "--to -", the command fails but still writes the backup. If it wrote nothing, the pipeline's last command would
	// silently store an empty file.
	//
	// The test keeps an exact copy of stdout, because a backup may end in a whitespace byte that commandResult would trim.
	var piped strings.Builder
	c.stdoutCopy = &piped
	backUp("--to -").expect(program.ExitRefused, "it is not encrypted", "age-keygen", "none")
	c.stdoutCopy = nil
	c.runLine("backup show %s", c.writeFile("piped.backup", piped.String()))

	// age cannot encrypt one file to both a classic key and a post-quantum key.
	mixed := newRecipient(t) + ", " + rogue.Must(age.GenerateHybridIdentity()).Recipient().String()
	mixedConfig := s.config + ".mixed"
	writeText(t, mixedConfig, textOf(s.config)+"\nbackup-recipients: ["+mixed+"]\n")
	c.resultOf("config check %s", mixedConfig).expect(program.ExitUsage, "-pq=false")
	backUp("--min-free 0 --recipient "+strings.ReplaceAll(mixed, ",", " --recipient")).expect(program.ExitUsage, "-pq=false")

	s.addSetting("backup-recipients: none")
	backUp("--min-free 0").expect(program.ExitOK)
	c.resultOf("config check %s", s.config).expect(program.ExitOK, "!backup-recipients is not set")
}

func checkLossIsNoticed(t *testing.T, name string) {
	c := newRealCountry(t)
	s := c.server(name)
	s.start()
	s.stop()
	s.start() // a restart with intact data succeeds
	s.stop()
	c.resultOf("config check %s", s.config).expect(program.ExitOK, "!will be refused")

	c.check(os.RemoveAll(s.data))
	c.check(os.RemoveAll(c.file("journal")))
	c.check(os.Mkdir(c.file("journal"), 0o700))
	c.resultOf("config check %s", s.config).expect(program.ExitOK, "will be refused", "has run before")

	var refusal commandResult
	for range 2 { // a second start, such as a service manager's retry, must fail too
		refusal = c.resultOf("%s --config %s", s.words, s.config)
		if refusal.code == program.ExitOK || !strings.Contains(refusal.stderr, "has run before") {
			t.Fatalf("a start without data: exit code %d, %s: expected a refusal", refusal.code, refusal.stderr)
		}
	}

	if consent := acceptLoss.FindString(refusal.stderr); consent != "" {
		s.start(strings.Fields(consent)...)
		return
	}
	refusal.expect(program.ExitUsage, "delete that file")
	c.check(os.Remove(regexp.MustCompile(`/\S+/started-\S+`).FindString(refusal.stderr)))
	s.start()
}

var acceptLoss = regexp.MustCompile(`--accept-loss [\w:/+-]+`)

func checkRebuiltNodeWaits(t *testing.T, _ string) {
	c := newRealCountry(t)
	c.node.stop()
	c.check(os.RemoveAll(c.node.data))
	c.check(os.Remove(rogue.Must(filepath.Glob(c.file("founded-*")))[0]))
	c.node.addSetting("manual-founding: false")
	c.resultOf("config check %s", c.node.config).expect(program.ExitOK, "will wait")

	c.node.launch()
	time.Sleep(time.Minute)
	c.expectNotReady("dcann cluster found")
}

func checkNamedNodeRestore(t *testing.T, _ string) {
	n := newBackedUpNode(t)
	full := n.backup()
	n.writeAndBackUpChanges()
	time.Sleep(5 * time.Second)
	last := n.writeAndBackUpChanges().File
	if got, want := n.stateHash(n.restoreArgs(full)...), n.stateHash("backup", "show", last); got != want {
		t.Errorf("the restored state has the hash %s, want %s as in the last change file", got, want)
	}

	// The full backup is copied to another directory, while the change files stay in backup-dir.
	elsewhere := n.dirWith(full)
	alone := filepath.Join(elsewhere, filepath.Base(full))
	restore := func(args ...string) commandResult {
		args = n.restoreArgs(args...)
		writeText(t, args[2], textOf(args[2])+"backup-dir: "+n.backups+"\n")
		code, stdout, stderr := n.run(t.Context(), args...)
		return commandResult{t: t, code: code, stdout: stdout, stderr: stderr}
	}
	restore(alone).expect(program.ExitRefused, "backup-dir has later changes", "--changes "+n.backups, "--ignore-backup-dir")
	restore("--changes", n.backups, alone).expect(program.ExitOK, "change files replayed")
	restore("--no-changes", alone).expect(program.ExitOK, "!later changes")
	restore("--plan", elsewhere).expect(program.ExitOK, "WARNING: backup-dir has later changes")
	restore("--plan", "--changes", n.backups, elsewhere).expect(program.ExitOK, "!later changes")
}

func checkNodeRollback(t *testing.T, _ string) {
	c := newRealCountry(t)
	s := c.node
	s.addSetting("backup-recipients: none")
	id := c.runLine("passport create --rotation ./owner.pem")
	c.runLine("--retry 1m prove %s", id)
	c.runLine("backup --config %s --min-free 0", s.config)
	s.stop()
	rollBack := snapshot(t, s.data)

	s.start()
	c.runLine("passport create --rotation ./sign.pem")
	full := c.runLine("backup --config %s --min-free 0", s.config)

	// None of these may stop a healthy node from starting: its own backups, a backup from a test restore's timeline, or an
	// unreachable backup directory.
	otherTimeline := regexp.MustCompile(`\w{12}-\d+\.backup`).ReplaceAllString(full, "0123456789ab-99999.backup")
	writeText(t, otherTimeline, "")
	s.stop()
	s.start()
	s.stop()
	s.start("--backup-dir", c.file("unmounted"))
	s.stop()

	c.resultOf("config check %s", s.config).expect(program.ExitOK, "!"+willHold)
	rollBack()
	c.resultOf("config check %s", s.config).expect(program.ExitOK, willHold)
	files := rogue.Must(filepath.Glob(s.backups + "/*"))
	for _, backupDir := range []string{s.backups, c.file("unmounted"), ""} { // the detected rollback survives restarts
		s.launch("--backup-dir=" + backupDir)
		time.Sleep(time.Minute)
		c.expectNotReady("later writes")
		c.resultOf("--retry 0s passport create --rotation ./log.pem").expect(program.ExitUnavailable, "later writes")
		c.resultOf("--retry 0s prove %s", id).expect(program.ExitUnavailable, "later writes")
		c.runLine("passport show %s", id)
		c.resultOf("cluster status --check --config %s", s.config).expect(program.ExitRefused, "is not healthy", "later writes")

		for range 5 { // add Raft entries, so that the node's index overtakes the backup's
			c.resultOf("cluster check --config %s", s.config)
		}
		for _, flags := range []string{"--keep 1", "--changes", "--stale"} {
			c.resultOf("backup --config %s --min-free 0 %s", s.config, flags).expect(program.ExitRefused, "later writes")
		}
		s.stop()
	}
	if now := rogue.Must(filepath.Glob(s.backups + "/*")); !slices.Equal(now, files) {
		t.Errorf("backup-dir has %q, want %q", now, files)
	}
	c.resultOf("cluster recover --yes --config %s", s.config).expect(program.ExitRefused, "has seen backups", "--ignore-backups")

	// The first remedy: the operator runs "cluster overrule" to declare that the newer backups are forged.
	again := snapshot(t, s.data)
	s.launch()
	time.Sleep(time.Minute)
	c.runLine("cluster overrule --yes --config %s backups", s.config)
	c.runLine("--retry 1m prove %s", id)
	c.runLine("backup --config %s --to ./overruled.backup", s.config)
	s.stop()
	c.resultOf("config check %s", s.config).expect(program.ExitOK, "!"+willHold)
	s.start()
	s.stop()

	// The second remedy: the operator accepts the loss with "cluster recover", which starts a new log.
	again()
	c.runLine("cluster recover --yes --config %s --ignore-backups", s.config)
	c.resultOf("config check %s", s.config).expect(program.ExitOK, "!"+willHold)
	s.start()
}

// The function snapshot copies the directories of a stopped server. It returns a function that puts the copies back.
func snapshot(t *testing.T, dirs ...string) (rollBack func()) {
	copies := map[string]string{}
	for _, dir := range dirs {
		copies[dir] = t.TempDir()
		rogue.Must(0, os.CopyFS(copies[dir], os.DirFS(dir)))
	}
	return func() {
		for dir, saved := range copies {
			rogue.Must(0, os.RemoveAll(dir))
			rogue.Must(0, os.CopyFS(dir, os.DirFS(saved)))
		}
	}
}

// backedUpGate is a running gate with a grant. Its journal is in its data directory.
type backedUpGate struct {
	*gateFixture
	alice *gateClient
	grant grant.Name
	dir   string // backup directory
}

func newBackedUpGate(t *testing.T) backedUpGate {
	g := backedUpGate{gateFixture: newGateFixture(t, ""), dir: t.TempDir()}
	writeText(t, g.config, strings.Replace(textOf(g.config), "revocations: revocations", "backup-dir: "+g.dir, 1))
	g.start()
	g.alice = g.onboardAlice("")
	g.grant = g.alice.mustDepositGrant()
	return g
}

func (g backedUpGate) backUp(flags string) string {
	time.Sleep(time.Second)
	return g.runLine("gate backup --config %s %s", g.config, flags)
}

func (g backedUpGate) revokeAndBackUp() {
	rogue.Must(g.alice.Revoke(g.t.Context(), g.grant))
	g.backUp("--journal --min-free 0")
}

func (g backedUpGate) loseData() {
	g.stop(syscall.SIGTERM)
	g.check(os.RemoveAll(g.file("data")))
}

func checkNamedGateRestore(t *testing.T, _ string) {
	g := newBackedUpGate(t)
	dated, own := g.backUp("--min-free 0"), g.dir+"/monday.backup"
	g.backUp("--to " + own)
	g.revokeAndBackUp()
	g.loseData()
	g.expectGate(program.ExitRefused, "backup-dir has backups with its customers")

	elsewhere := t.TempDir()
	alone := filepath.Join(elsewhere, filepath.Base(dated))
	writeText(t, alone, string(rogue.Must(os.ReadFile(dated))))
	g.expectGate(program.ExitUsage, "no such file", "restore", "--plan", alone+".typo")

	// The restore needs --timeline, because the backup's custom file name omits the timeline and the gate's data directory is
	// lost.
	g.expectGate(program.ExitRefused, "--timeline", "restore", own)
	timeline := regexp.MustCompile(`Z-(\w{12})`).FindStringSubmatch(dated)[1]

	for _, source := range [][]string{{own, "--timeline", timeline}, {dated}, {elsewhere}, {alone}} {
		g.check(os.RemoveAll(g.file("data")))
		g.expectGate(program.ExitOK, "--accept-journal-copy", append([]string{"restore", "--plan"}, source...)...)
		g.expectGate(program.ExitOK, "later revocations replayed: 1", append([]string{"restore"}, source...)...)
	}

	// The restore must also work if the bucket in backup-dir is unreachable.
	g.check(os.RemoveAll(g.file("data")))
	credentials := g.writeFile("credentials", "[default]\naws_access_key_id = a\naws_secret_access_key = b\n")
	settings := textOf(g.config)
	gone := "s3://gone/gate, backup-region: x, backup-credentials: " + credentials + ", backup-endpoint: http://" + freeAddress(t)
	writeText(t, g.config, strings.Replace(settings, g.dir, gone, 1))
	began := time.Now()
	g.expectGate(program.ExitOK, "backup-dir cannot be listed", "restore", g.dir)
	if took := time.Since(began); took > time.Minute {
		t.Errorf("the restore took %s: expected it to wait for backup-dir for at most 30 s", took)
	}
	writeText(t, g.config, settings)

	g.start()
	g.alice.expectShopRead(g.grant, grant.Revoked)
}

func checkGateSecretIsNew(t *testing.T, _ string) {
	g := newBackedUpGate(t)
	token := rogue.Must(g.alice.Token(t.Context())).AccessToken
	g.backUp("--min-free 0")
	g.loseData()
	g.expectGate(program.ExitOK, "restored", "restore")
	g.start()

	if err := getWithToken(g.ready.Load().HTTP+"/v/"+g.path+"/a.txt", token); err == nil || !strings.HasPrefix(err.Error(), "401") {
		t.Errorf("a token from before the restore gets %v, want 401", err)
	}
}

func checkGateRollback(t *testing.T, _ string) {
	g := newBackedUpGate(t)
	g.backUp("--min-free 0")
	g.stop(syscall.SIGTERM)
	rollBack := snapshot(t, g.file("data"))
	g.start("--backup-dir", g.file("unmounted"))
	g.revokeAndBackUp()
	g.stop(syscall.SIGTERM)
	g.start() // starts normally, because the backups hold no later writes
	g.stop(syscall.SIGTERM)

	g.resultOf("config check %s", g.config).expect(program.ExitOK, "!"+willHold)
	rollBack()
	g.resultOf("config check %s", g.config).expect(program.ExitOK, willHold)
	address := freeAddress(t)
	g.ready.Load().HTTP = "http://" + address
	var held backgroundCommand
	for _, backupDir := range []string{g.dir, g.file("unmounted")} { // the detected rollback survives a restart
		held = startCommand(t, nil, "gate", "--config", g.config, "--http", address, "--backup-dir", backupDir)
		time.Sleep(10 * time.Second)
		if status, _ := g.get(http.DefaultTransport, "http://"+address+"/v/dcann/readyz"); status != http.StatusServiceUnavailable {
			t.Errorf("/readyz of the gate answers %d, want 503", status)
		}
		g.alice.expectShopRead(g.grant, vault.Unavailable)
		rogue.Must(g.alice.readFile(g.alice.Session, "a.txt"))

		g.expectGate(program.ExitRefused, "no backup was made", "backup", "--min-free", "0", "--keep", "1")
		g.expectGate(program.ExitUsage, "--stale needs --to", "backup", "--stale")
		g.backUp("--journal --min-free 0") // allowed, because holders can still revoke grants
		stale := filepath.Join(t.TempDir(), "stale.backup")
		g.backUp("--stale --to " + stale)
		held.SignalAndWait(os.Interrupt)

		scratch := filepath.Join(t.TempDir(), "rehearsal")
		g.expectGate(program.ExitOK, "later revocations replayed: 1", "restore", "--rehearse", scratch, stale)
	}

	g.start(strings.Fields(acceptLoss.FindString(held.CapturedOutput()))...)
	g.stop(syscall.SIGTERM)
	g.resultOf("config check %s", g.config).expect(program.ExitOK, "!"+willHold)
	g.start()
	g.alice.expectShopRead(g.grant, "")
	g.backUp("--min-free 0")
}

func checkLoginKeysAreNew(t *testing.T, _ string) {
	c := startConnector(t)
	p := c.orgAdmin
	customer, _, leaked := c.signInNewCustomer()
	dir := t.TempDir()
	p.runLine("connector backup --admin %s --dir %s --min-free 0", c.admin, dir)

	p.writeFile("c/connector.yaml", strings.Replace(textOf(p.file("c/connector.yaml")), "data: data", "data: new\nbackup-dir: "+dir, 1))
	p.resultOf("connector --config ./c/connector.yaml").expect(program.ExitUsage, "has backups with its customers", "connector restore")
	p.runLine("connector restore --config ./c/connector.yaml")
	c.restart()

	if err := c.verifyIDToken(t.Context(), leaked); err == nil {
		t.Error("the restored connector publishes a login key from before the backup")
	}
	c.check(c.verifyIDToken(t.Context(), c.signIn(customer, "openid")))
}

func TestConnectorInitCreatesBackupKeyInProduction(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := newRealCountry(t)
		s := c.server("connector")
		s.config, s.data = c.file("connector/connector.yaml"), c.file("connector/data")
		s.addSetting("backup-dir: " + s.backups)
		s.start("--http", freeAddress(t), "--api", freeAddress(t))
		backup := c.runLine("connector backup --config %s --min-free 0", s.config)
		c.runLine("backup show --identity ./connector/backup-key.txt %s", backup)
	})
}
