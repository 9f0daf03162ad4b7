//go:build e2e && linux

package runbook

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/scripts/e2e"
)

// hardwareSite is a workspace with a SoftHSM token and its own ssh-agent, set up as in docs/guides/hardware.md.
type hardwareSite struct {
	*workspace
	agent *proc.Process
}

// This test moves a running registry's checkpoint key into a hardware security module (HSM). The witness, the accreditation key,
// a gate and a connector also sign with the HSM. Then the ssh-agent dies and comes back, and all servers must recover without a
// restart.
func TestSigningWithHSMSurvivesSSHAgentRestart(t *testing.T) {
	testkit.SkipIfShort(t)
	t.Parallel()
	h := newHardwareSite(t, map[string]string{
		"next-key": "edwards25519", "witness": "edwards25519", "gate": "edwards25519", "board": "edwards25519", "online": "edwards25519",
		"operator": "prime256v1", "rotation": "prime256v1", "shop": "prime256v1",
	})
	h.moveCheckpointKey()
	h.signZone()
	h.startGate()
	h.startConnector()
	h.signIn()
	h.expectOutput(readEmail, "ada@example.org")

	h.agent.SignalAndWait(syscall.SIGTERM)
	for url, state := range map[string]string{
		h.url("n1"): "ok", h.url("n2"): "ok", h.url("n3"): "ok",
		h.witnessURL(): "not ready", gateMonitor: "ok", connectorMonitor: "not ready",
	} {
		h.awaitReadyz(url, "reports the lost agent", func(text string) bool {
			return strings.HasPrefix(text, state) && strings.Contains(text, "no ssh-agent answers") && !strings.Contains(text, h.dir)
		})
	}
	h.expectOutput(`curl -s -o /dev/null -w '%{redirect_url}' "$LOGIN"`, "error=temporarily_unavailable")
	h.expectOutput(`! dcann grant revoke Shop --retry 0s`, "only its receipt is still missing")
	h.expectOutput(readEmail, "revoked")

	h.startAgent()
	for _, url := range []string{h.url("n1"), h.url("n2"), h.url("n3"), h.witnessURL(), gateMonitor, connectorMonitor} {
		h.awaitReadyz(url, "recovers", func(text string) bool {
			return strings.HasPrefix(text, "ok") && !strings.Contains(text, "ssh-agent")
		})
	}
	h.expectProof("n2", "next.txt")
	h.signIn()
	h.expectOutput(readEmail, "ada@example.org")
}

// The witness, the gate and the connector run on the laptop. No other test uses their ports.
const (
	gateMonitor      = "http://127.0.0.1:7411"
	connectorMonitor = "http://127.0.0.1:7412"
)

func (h *hardwareSite) witnessURL() string { return h.url("laptop") + ":7410" }

const readEmail = `curl -s -H "Authorization: Bearer $(cat connector/app.secret)" ` +
	`"http://127.0.0.1:7413/v1/customers/$ADA/records/email"`

// newHardwareSite generates one key in the HSM for each label in the "curves" map, and writes a file LABEL.pem for each key.
func newHardwareSite(t *testing.T, curves map[string]string) *hardwareSite {
	for _, tool := range []string{"softhsm2-util", "pkcs11-tool", "ssh-agent", "ssh-add"} {
		testkit.ToolPath(t, tool)
	}

	h := &hardwareSite{workspace: newWorkspace(t)}
	h.must(os.Remove(filepath.Join(h.dir, "bin", "dcann")))
	h.must(os.Symlink(bothBuilds(t), filepath.Join(h.dir, "bin", "dcann"))) // the laptop also runs applications
	h.nodeUID = 0                                                           // the shared ssh-agent only serves its own user
	h.export("MODULE", h.mustRun("realpath /usr/lib/softhsm/libsofthsm2.so"))
	h.export("SOFTHSM2_CONF", filepath.Join(h.dir, "softhsm2.conf"))
	h.export("SSH_AUTH_SOCK", filepath.Join(h.dir, "agent.sock"))
	h.export("DCANN_WALLET", filepath.Join(h.dir, "wallet"))
	h.export("DCANN_REGISTRY", "https://n1.fr.example")

	h.mustRun(h.block("guides/hardware.md", "--init-token"))
	for label, curve := range curves {
		own := strings.NewReplacer("next-key", label, "edwards25519", curve, "--id 01", fmt.Sprintf("--id %x", label))
		h.mustRun(own.Replace(h.block("guides/hardware.md", "--keypairgen")))
	}
	h.startAgent()
	for label := range curves {
		h.mustRun(strings.ReplaceAll(h.block("guides/hardware.md", "ssh-add -L"), "next-key", label))
	}
	return h
}

// block returns a manual page's first shell block that contains the given text.
func (h *hardwareSite) block(page, part string) string {
	h.t.Helper()
	for _, block := range e2e.ShellBlockPattern.FindAllStringSubmatch(e2e.ReadFile(h.t, "docs/"+page), -1) {
		if strings.Contains(block[1], part) {
			return block[1]
		}
	}
	h.t.Fatalf("%s has no shell block with %q", page, part)
	return ""
}

func (h *hardwareSite) export(name, value string) {
	h.env = append(h.env, name+"="+strings.TrimSpace(value))
}

// The method result runs a command, and returns only its standard output.
func (h *hardwareSite) result(line string) string {
	h.t.Helper()
	h.mustRun(line + " > result")
	return h.mustRun("cat result")
}

func (h *hardwareSite) background(line string) *proc.Process {
	return proc.Start(h.t, h.command("bash", "-c", "exec "+line))
}

func (h *hardwareSite) expectOutput(line, want string) {
	h.t.Helper()
	if got := h.mustRun(line); !strings.Contains(got, want) {
		h.t.Fatalf("%s\nprinted: %s\nwant: %s", line, got, want)
	}
}

func (h *hardwareSite) awaitReadyz(url, what string, ok func(text string) bool) {
	h.t.Helper()
	testkit.RetryUntilOKWithin(h.t, stepTimeout, func() error {
		answer, err := http.Get(url + "/readyz")
		if err != nil {
			return err
		}
		defer answer.Body.Close()

		text, err := io.ReadAll(answer.Body)
		if err != nil || ok(string(text)) {
			return err
		}
		return fmt.Errorf("waiting until the server at %s %s: it says %q", url, what, text)
	})
}

func (h *hardwareSite) startAgent() {
	command, _, _ := strings.Cut(h.block("guides/hardware.md", "ssh-agent -D"), " &")
	h.agent = h.background(command)
	h.await("the agent listens", func() bool {
		_, err := os.Stat(filepath.Join(h.dir, "agent.sock"))
		return err == nil
	})
	h.mustRun(h.block("guides/hardware.md", "ssh-add -s"))
}

// moveCheckpointKey bootstraps a registry with its checkpoint key in a file, and follows the runbook to switch to a key in the
// HSM. It writes the trust file next.txt. That file lists only two keys, the log's and the witness's, and both are in the HSM.
func (h *hardwareSite) moveCheckpointKey() {
	h.boot(voters...)
	h.section("Founding a registry").with("--country xa", "--country xa --accreditation operator.pem").withSetting("shutdown-delay=0s").all()
	h.awaitHealthy("n1", 3)
	writer := h.startWriter("n1", "n2", "n3")

	g := h.section("Changing the checkpoint key")
	g.next("dcann key new") // skipped: next-key.pem already refers to an HSM key
	g.all()

	const witness = "--key witness.pem --name witness.example"
	h.mustRun(`printf 'witness one %s %s\nquorum one\n' "$(dcann witness key ` + witness + `)" ` + h.witnessURL() + " > quorum.txt")
	h.mustRun("grep ^log trust.txt | cat - quorum.txt > both.txt")
	h.mustRun("dcann trust --key next-key.pem --origin registry.fr.example/xa | grep ^log | cat - quorum.txt > next.txt")
	h.background("dcann witness --data witness --trust both.txt --http " + h.ip("laptop") + ":7410 " + witness)

	for _, name := range []string{"n1", "n2", "n3"} {
		h.mustRun(on(name, `tee -a /etc/dcann/node.yaml <<< "witnesses: $PWD/both.txt"`))
		h.section("Rolling restart").onEach("dcann health", name)
	}
	h.awaitHealthy("n1", 3)
	h.expectRecords(writer.end(), "n1", "n2", "n3")

	h.mustRun(`dcann policy next --key operator.pem --checkpoint "$(sed -n 's/^log //p' next.txt)" --out retire.jwt`)
	h.mustRun(dcannOn("n1", "policy submit $PWD/retire.jwt"))
	h.expectProof("n2", "next.txt")
	h.mustRun("rm holder.pem")
	h.export("DCANN_TRUST", filepath.Join(h.dir, "next.txt"))
}

func (h *hardwareSite) signZone() {
	h.mustRun(`dcann zone entry --cluster D --operator Registry --contact ops@registry.example --offline \
			--endpoint https://n1.fr.example > xa.json
		dcann zone init --test --member anna=board.pem --threshold 1 --online-key online.pem --country xa.json \
			--decision 1 --reason founder --out first.json
		dcann zone sign --key board.pem first.json
		dcann zone publish --dir zone --key online.pem first.json
		dcann zone verify --zone zone --zone-root zone/1.root.json`)
}

// publicAddress returns a free loopback address, and the same address with the host name localhost. A test country allows
// localhost in a record.
func (h *hardwareSite) publicAddress() (listen, host string) {
	listen = testkit.FreeAddressOn(h.t, "127.0.0.1")
	return listen, strings.Replace(listen, "127.0.0.1", "localhost", 1)
}

// startGate starts a vault, in which the holder Ada stores her e-mail address.
func (h *hardwareSite) startGate() {
	listen, host := h.publicAddress()
	h.export("VAULT", h.result("dcann org create --rotation rotation.pem --sign-key gate.pem --name Vault --role provider "+
		"--endpoint http://"+host+"/"))
	h.mustRun(`dcann org status --accreditation-key operator.pem --status active "$VAULT"; dcann prove "$VAULT"`)

	h.background(`dcann gate --provider "$VAULT" --sign-key gate.pem --data vault --revocations journal --refresh 1s ` +
		"--http " + listen + " --monitor 127.0.0.1:7411")
	h.awaitReadyz(gateMonitor, "starts", func(text string) bool { return strings.HasPrefix(text, "ok") })

	h.export("ADA", h.result("dcann wallet init --sheet ada.sheet"))
	h.mustRun(`dcann vault add email --class EmailAddress --provider "$VAULT"
		echo '{"id":"1","email":"ada@example.org"}' | dcann vault put email/email/current.ndjson -`)
}

func (h *hardwareSite) startConnector() {
	const callback = "http://localhost:3000/callback" // never requested
	listen, host := h.publicAddress()
	h.export("CONNECTOR_ISSUER", "http://"+host)
	h.export("LOGIN", "http://"+host+"/authorize?client_id=app&response_type=code&scope=openid+email&nonce=1&redirect_uri="+callback)

	h.export("SHOP", h.result("dcann org create --rotation rotation.pem --sign-key shop.pem --name Shop --role recipient --domain "+host))
	h.mustRun(`dcann org status --accreditation-key operator.pem --status active "$SHOP"`)
	h.mustRun(`dcann connector init --dir connector --company "$SHOP" --key rotation.pem --sign-key shop.pem --scope email ` +
		`--url "$CONNECTOR_ISSUER" --redirect-uri ` + callback)
	h.mustRun(`dcann org status --accreditation-key operator.pem --status active "$SHOP"; dcann prove "$SHOP"`)

	h.background("dcann connector --config connector/connector.yaml --http " + listen +
		" --api 127.0.0.1:7413 --monitor 127.0.0.1:7412")
	h.awaitReadyz(connectorMonitor, "starts", func(text string) bool { return strings.HasPrefix(text, "ok") })
}

// signIn logs Ada in with the manual's shell functions. Her wallet verifies the connector's request and the gate's receipt.
func (h *hardwareSite) signIn() {
	block := h.block("apps/connector.md", "sign_in()")
	functions := block[strings.Index(block, "browse()"):strings.LastIndex(block, "sign_in ")]
	h.expectOutput(functions+`sign_in "$LOGIN"`, "callback?code=")
}
