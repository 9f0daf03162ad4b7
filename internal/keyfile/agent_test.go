//go:build unix

package keyfile

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/agent"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// agentFixture holds a key whose key file points to an agent socket. Nothing listens on the socket at first.
type agentFixture struct {
	*testing.T
	secret crypto.Signer
	socket string
	line   string // in the format that "ssh-add -L" prints
	key    Key
}

func newAgentFixture(t *testing.T, alg jws.Algorithm) *agentFixture {
	dir, err := os.MkdirTemp("", "dcann-") // the path of a socket must be short
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })

	f := &agentFixture{T: t, socket: filepath.Join(dir, "an agent")}
	if alg == jws.ES256 {
		f.secret, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	} else {
		_, f.secret, err = ed25519.GenerateKey(rand.Reader)
	}
	f.check(err)

	public, err := ssh.NewPublicKey(f.secret.Public())
	f.check(err)
	f.line = strings.TrimSpace(string(ssh.MarshalAuthorizedKey(public))) + " a label"
	f.key, err = Parse([]byte("ssh-agent " + f.socket + "\n" + f.line + "\n"))
	f.check(err)
	return f
}

func (f *agentFixture) check(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func (f *agentFixture) listen() net.Listener {
	listener, err := net.Listen("unix", f.socket)
	f.check(err)
	f.Cleanup(func() { _ = listener.Close() })
	return listener
}

func (f *agentFixture) serve(keys agent.Agent) net.Listener {
	listener := f.listen()
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			_ = agent.ServeAgent(keys, conn)
			_ = conn.Close()
		}
	}()
	return listener
}

func (f *agentFixture) loadedAgent() agent.Agent {
	keys := agent.NewKeyring()
	f.check(keys.Add(agent.AddedKey{PrivateKey: f.secret}))
	return keys
}

func (f *agentFixture) wantOutage(timeout time.Duration, text string) {
	f.Helper()
	_, err := f.key.Agent.Signer(timeout).Sign([]byte("input"))
	if !errors.Is(err, registry.Unavailable) || !strings.Contains(err.Error(), text) || strings.Contains(err.Error(), f.socket) {
		f.Errorf("got the error %v, want an outage that says %q and names no path", err, text)
	}
}

func TestAgentSignsWithBothAlgorithms(t *testing.T) {
	for _, alg := range []jws.Algorithm{jws.Ed25519, jws.ES256} {
		f := newAgentFixture(t, alg)
		f.serve(f.loadedAgent())

		input := make([]byte, maxAgentInput)
		// Sign many times, because only half of all P-256 signatures have a high S value, and the test must cover that case.
		for range 2 * maxAgentCalls {
			signature, err := f.key.Private.Sign(input)
			f.check(err)
			f.check(f.key.Public.Verify(input, signature))
		}
	}
}

// brokenModule is an agent that lists its keys but cannot sign, like OpenSSH's after its PKCS#11 helper has exited.
type brokenModule struct{ agent.Agent }

func (brokenModule) Sign(ssh.PublicKey, []byte) (*ssh.Signature, error) {
	return nil, errors.New("broken")
}

func TestSigningFailsUntilSSHAgentRecovers(t *testing.T) {
	f := newAgentFixture(t, jws.Ed25519)
	f.wantOutage(CommandTimeout, "start the agent")

	hanging := f.listen()
	f.wantOutage(10*time.Millisecond, "no signature within 10ms")
	f.check(hanging.Close())

	empty := f.serve(agent.NewKeyring())
	f.wantOutage(CommandTimeout, "does not have the key")
	f.check(empty.Close())

	broken := f.serve(brokenModule{f.loadedAgent()})
	f.wantOutage(CommandTimeout, "refused to sign")
	f.check(broken.Close())

	f.serve(f.loadedAgent())
	_, err := f.key.Private.Sign([]byte("input"))
	f.check(err)
}

func TestOversizedMessageIsNotSentToSSHAgent(t *testing.T) {
	f := newAgentFixture(t, jws.Ed25519) // no agent runs, so contacting it would give Unavailable
	if _, err := f.key.Private.Sign(make([]byte, maxAgentInput+1)); !errors.Is(err, jws.TooLarge) {
		t.Errorf("got the error %v, want the kind TooLarge", err)
	}
}

func TestAgentKeyFileCanBeEditedByHand(t *testing.T) {
	f := newAgentFixture(t, jws.Ed25519)
	for text, refusal := range map[string]string{
		"\ufeffssh-agent SOCKET\r\nKEY\r\n":              "",
		"\n  ssh-agent\t\"SOCKET\" \n\n# the log\n  KEY": "",
		"ssh-agent SOCKET\n":                             "OpenSSH 10.1",
		"ssh-agent SOCKET\nThe agent has no identities.": "a line of ssh-add -L",
		"ssh-agent SOCKET\nKEY\nKEY":                     "several keys",
		"ssh-agent $SSH_AUTH_SOCK\nKEY":                  "absolute path",
		"ssh-agent\nKEY":                                 "absolute path",
		"KEY\nssh-agent SOCKET":                          "must be the first",
	} {
		key, err := Parse([]byte(strings.NewReplacer("SOCKET", f.socket, "KEY", f.line).Replace(text)))
		switch {
		case (err == nil) != (refusal == "") || !strings.Contains(fmt.Sprint(err), refusal):
			t.Errorf("%q: got the error %v, want %q", text, err, refusal)
		case err == nil && (key.Agent.socket != f.socket || key.Public.Multikey() != f.key.Public.Multikey()):
			t.Errorf("%q: got %s at %q, want %s at %q", text, key.Public, key.Agent.socket, f.key.Public, f.socket)
		}
	}
}
