package operatorcmd

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/server/nodeconfig"
	"github.com/dcann/dcann/cmd/dcann/internal/server/process"
	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/internal/silence"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// maxAnswer limits how much is read of an answer, in bytes. A backup has no limit.
const maxAnswer = 1 << 20

// nodeFlags name the node whose operator's address a command calls.
type nodeFlags struct {
	file, admin string
	backups     *process.BackupSettings // nil unless address has read the file
}

func (o *nodeFlags) add(c *cobra.Command) {
	f := c.Flags()
	f.StringVar(&o.file, "config", "", "the node's configuration file, used to find its admin address")
	f.StringVar(&o.admin, "admin", "", "admin address to use instead: unix:PATH, or host:port together with --config")
}

// nodeAddress is where a node answers its operator.
type nodeAddress struct {
	where string // unix:PATH or host:port
	token string // file with the token that the node requires on host:port; empty if unknown
	name  string // of the node; empty if unknown
}

// address returns the operator's address that the flags or the environment name.
func (o *nodeFlags) address(a *program.Session, c *cobra.Command) (at nodeAddress, err error) {
	for _, name := range []string{"config", "admin"} {
		flag := c.Flags().Lookup(name)
		if flag == nil { // a command that needs the settings has no --admin
			continue
		}
		if err := a.FromEnv(flag); err != nil {
			return at, err
		}
	}

	if o.admin != "" {
		at.where = o.admin
		if err := checkOperator(o.admin); err != nil {
			return at, err
		}
		if o.file == "" || strings.HasPrefix(o.admin, "unix:") { // there is no token to read
			return at, nil
		}
	}

	if o.file == "" {
		fromOutside := ""
		if c.Name() == "status" {
			fromOutside = ". From another machine, dcann health URL,URL,… shows which nodes are ready"
		}
		return at, program.Usagef("%s needs --config (the settings file that a node was started with) or --admin: see %[1]s --help%s",
			c.CommandPath(), fromOutside)
	}
	config, backups, err := nodeconfig.SettingsOf(a, o.file)
	if err != nil {
		return at, err
	}
	o.backups = &backups

	at.name = config.Name
	at.token = filepath.Join(config.Data, node.AdminTokenFile)
	switch {
	case at.where != "":
	case config.Admin == node.AdminOff:
		return at, program.Usagef("%s: the setting 'admin' is %q: this command needs a node with an admin address", o.file, config.Admin)
	case config.Admin == "":
		at.where = "unix:" + filepath.Join(config.Data, "admin.sock")
	default:
		at.where = config.Admin
	}
	return at, nil
}

// backupSettings returns the node's settings for backups, after address.
func (o *nodeFlags) backupSettings(a *program.Session) (process.BackupSettings, error) {
	if o.backups != nil {
		return *o.backups, nil
	}
	return process.ReadBackupSettings(a, o.file)
}

// checkOperator refuses text that is not an operator's address.
func checkOperator(address string) error {
	if socket, ok := strings.CutPrefix(address, "unix:"); ok && socket != "" {
		return nil
	}
	if host, port, err := net.SplitHostPort(address); err != nil || host == "" || port == "" {
		return program.Usagef("--admin is %q: expected unix:PATH or host:port", address)
	}
	return nil
}

// admin calls a node at its operator's address.
type admin struct {
	app      *program.Session
	address  nodeAddress
	http     http.Client
	repeated bool // a call was sent more than once, so an earlier try may have done its work
}

// dial makes a client of an operator's address. timeout limits each call. With 0, a call lasts until the node has
// been silent for --timeout.
func dial(a *program.Session, address nodeAddress, timeout time.Duration) *admin {
	network := "tcp"
	where := address.where
	if socket, ok := strings.CutPrefix(where, "unix:"); ok {
		network = "unix"
		where = socket
	}

	transport := &http.Transport{
		DisableKeepAlives: true,
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return outbound.Dial(new(net.Dialer), ctx, network, where)
		},
	}

	client := http.Client{Timeout: timeout, Transport: transport}
	if timeout == 0 {
		client.Transport = silence.Transport{Next: transport, Limit: a.Timeout}
	}
	return &admin{app: a, address: address, http: client}
}

// long returns the time limit of calls that copy or compare a whole registry: --timeout if it was given,
// otherwise 0.
func long(a *program.Session, c *cobra.Command) time.Duration {
	if c.Flags().Changed("timeout") {
		return a.Timeout
	}
	return 0
}

// operatorPause is the shortest pause between two tries of a call.
const operatorPause = 200 * time.Millisecond

// ask makes a call and returns its 2xx answer, whose body the caller must close. While the node is
// unavailable, ask tries again for as long as --retry says. If the node refuses, the error is its problem
// document. If the node cannot be reached, the kind of the error is Unavailable.
func (o *admin) ask(ctx context.Context, method, path string, body []byte) (*http.Response, error) {
	for deadline := o.app.Now().Add(o.app.Retry); ; o.repeated = true {
		res, err := o.askOnce(ctx, method, path, body)
		refusal, ok := errors.AsType[*registry.Error](err)
		if !ok || refusal.Kind != registry.Unavailable {
			return res, err
		}

		pause := max(operatorPause, refusal.RetryAfter)
		if o.app.Now().Add(pause).After(deadline) {
			return nil, err
		}
		if !timeutil.Sleep(ctx, pause) {
			return nil, err
		}
	}
}

func (o *admin) askOnce(ctx context.Context, method, path string, body []byte) (*http.Response, error) {
	req, err := http.NewRequestWithContext(ctx, method, "http://localhost"+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	if err := o.address.authorise(req); err != nil {
		return nil, err
	}

	res, err := o.http.Do(req)
	if outer, ok := errors.AsType[*url.Error](err); ok {
		err = outer.Err // the URL is a placeholder
	}
	if err != nil {
		detail := fmt.Sprintf("operator's address %s: %v: is the node running?", o.address.where, err)
		netErr, ok := errors.AsType[net.Error](err)
		timedOut := ok && netErr.Timeout()
		if timedOut || ctx.Err() != nil {
			detail = fmt.Sprintf("operator's address %s has not answered yet, and is not waited for any longer: "+
				"the node may be doing it still, see dcann cluster status --config FILE", o.address.where)
			detail += ". If this node stays silent, ask another node: run that command there, with its settings"
		}
		return nil, registry.Errorf(registry.Unavailable, "%s", detail)
	}
	if res.StatusCode/100 == 2 {
		return res, nil
	}

	defer res.Body.Close()
	problem, err := io.ReadAll(io.LimitReader(res.Body, maxAnswer))
	if err != nil {
		return nil, err
	}
	return nil, wire.ReadProblem(res.StatusCode, res.Header, problem, o.app.Now())
}

// authorise adds the token to a call. It reads the file each time, because a node writes a new token at each
// start.
func (at nodeAddress) authorise(req *http.Request) error {
	if at.token == "" || strings.HasPrefix(at.where, "unix:") {
		return nil
	}

	token, err := os.ReadFile(at.token)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return registry.Errorf(registry.Unavailable, "the token for the admin address %s is missing: %v: "+
			"has the node been started with these settings?", at.where, err)
	case err != nil:
		return program.Usage(fmt.Errorf("cannot read the token for the admin address %s: %w: "+
			"run this as the user that the node runs as",
			at.where, err))
	}
	req.Header.Set("Authorization", "Bearer "+strings.TrimSpace(string(token)))
	return nil
}

// post makes a call and ignores the body of the answer.
func (o *admin) post(ctx context.Context, path string, body []byte) error {
	res, err := o.ask(ctx, http.MethodPost, path, body)
	if err != nil {
		return err
	}
	return res.Body.Close()
}

// json makes a call with question as its JSON body, and decodes the JSON answer into answer. Both may be nil.
func (o *admin) json(ctx context.Context, method, path string, question, answer any) error {
	var body []byte
	if question != nil {
		var err error
		if body, err = wire.Encode(question); err != nil {
			return err
		}
	}

	res, err := o.ask(ctx, method, path, body)
	if err != nil {
		return err
	}
	defer res.Body.Close()

	text, err := io.ReadAll(io.LimitReader(res.Body, maxAnswer))
	if err != nil {
		return registry.Errorf(registry.Unavailable, "the response from the node's admin address %s was cut off: %v",
			o.address.where, err)
	}
	if answer == nil {
		return nil
	}
	return wire.Decode(text, answer)
}
