package keyfile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/big"
	"net"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/agent"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/registry/jws"
)

// This file signs through an ssh-agent, which may keep its keys in a hardware module. The key file then has no secret:
//
//	ssh-agent /run/dcann-agent/socket
//	ssh-ed25519 AAAA…

const agentKeyword = "ssh-agent"

// Timeouts for one ssh-agent signature, in a command and in a server.
const (
	CommandTimeout = time.Minute // a person may have to touch the device
	ServerTimeout  = 5 * time.Second
)

// maxAgentInput is the size in bytes of the largest input to sign. An input above 10 KiB makes OpenSSH's PKCS#11 helper exit, and
// then none of the module's keys can sign.
const maxAgentInput = 10_000

// AgentKey is a key that an ssh-agent holds.
type AgentKey struct {
	socket string
	ssh    ssh.PublicKey
	public jws.PublicKey
	queue  *agentQueue
}

// parseAgentKey reads a file that begins with agentKeyword. It does not contact the agent.
func parseAgentKey(text string) (Key, error) {
	first, rest, _ := strings.Cut(text, "\n")
	socket := strings.Trim(strings.TrimPrefix(first, agentKeyword), " \t\r\"'")
	if !filepath.IsAbs(socket) {
		return Key{}, errors.New("expected the absolute path of the agent's socket after ssh-agent, without ~ or variables")
	}

	listed, _, _, more, err := ssh.ParseAuthorizedKey([]byte(rest))
	if err != nil {
		return Key{}, errors.New("expected a line of ssh-add -L below the line with ssh-agent " +
			"(an agent lists a module's Ed25519 keys only from OpenSSH 10.1 on)")
	}
	if _, _, _, _, err := ssh.ParseAuthorizedKey(more); err == nil {
		return Key{}, errSeveral
	}

	key, err := fromSSH(listed)
	if err != nil {
		return Key{}, err
	}
	key.Agent = &AgentKey{socket: socket, ssh: listed, public: key.Public, queue: newAgentQueue()}
	key.Private = new(key.Agent.Signer(CommandTimeout))
	return key, nil
}

// Signer returns a private key that signs through the agent. It opens a new connection for each signature, so it survives an
// agent restart. Agent failures and ErrAgentBusy have the kind Unavailable. Errors omit the socket path, because they may reach
// untrusted clients.
func (k *AgentKey) Signer(signTimeout time.Duration) jws.PrivateKey {
	return jws.ExternalKey(k.public, func(input []byte) ([]byte, error) {
		if len(input) > maxAgentInput {
			message := fmt.Sprintf("cannot sign %d bytes through ssh-agent, which takes at most %d: "+
				"make the content smaller, or sign it with a key in a file", len(input), maxAgentInput)
			return nil, &jws.Error{Kind: jws.TooLarge, Msg: message}
		}

		return k.queue.do(signTimeout, func(ctx context.Context) ([]byte, error) { return k.sign(ctx, input) })
	})
}

func (k *AgentKey) sign(ctx context.Context, input []byte) ([]byte, error) {
	conn, err := new(net.Dialer).DialContext(ctx, "unix", k.socket)
	if err != nil {
		why := cause.Of(err) // err's text contains the socket path, so use only its cause
		return nil, why.Errorf("no ssh-agent answers at the socket that the key file names (%s): start the agent",
			cmp.Or(why.Error(), "cannot connect"))
	}
	defer conn.Close()
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer stop()

	client := agent.NewClient(conn)
	signature, err := client.Sign(k.ssh, input)
	if err != nil {
		return nil, k.explainRefusal(client)
	}
	if k.public.Algorithm() == jws.ES256 {
		return fixedSizeECDSA(signature.Blob)
	}
	return signature.Blob, nil
}

// explainRefusal lists the agent's keys to find out why signing failed, because the agent gives no reason.
func (k *AgentKey) explainRefusal(client agent.Agent) error {
	keys, err := client.List()
	if err != nil {
		return errors.New("ssh-agent closed the connection: check that it runs as the same user as dcann")
	}

	for _, key := range keys {
		if string(key.Blob) == string(k.ssh.Marshal()) {
			return errors.New("ssh-agent has the key, but refused to sign: check the device, and load it again with ssh-add")
		}
	}
	return errors.New("ssh-agent does not have the key: load it with ssh-add")
}

// fixedSizeECDSA converts an SSH ECDSA signature (RFC 5656, section 3.1.2) to r‖s.
func fixedSizeECDSA(blob []byte) ([]byte, error) {
	var parts struct{ R, S *big.Int }
	if err := ssh.Unmarshal(blob, &parts); err != nil || parts.R.BitLen() > 256 || parts.S.BitLen() > 256 {
		return nil, errors.New("ssh-agent returned a malformed P-256 signature")
	}

	signature := make([]byte, jws.SignatureLen)
	parts.R.FillBytes(signature[:32])
	parts.S.FillBytes(signature[32:])
	return signature, nil
}
