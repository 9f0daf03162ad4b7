//go:build e2e

package deploy_test

import (
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
)

// imageUser is the user and the group of the release's image.
const imageUser = 65532

// container is what an engine would run. The tests run it as a plain process, in which they replace the paths of its
// volumes by directories, and all addresses by ones on loopback.
type container struct {
	args    []string
	env     map[string]string
	volumes map[string]string // directories, by their path in the container
	names   []string          // under which the others reach it
	ports   []string          // on which it must listen
	probes  [][]string        // arguments of dcann that must succeed in it

	host  string
	local *strings.Replacer
}

// prepare types the commands under "Containers" in docs/installing.md, and returns the directory that they have made.
func prepare(t *testing.T) string {
	check(t, build())
	_, section, _ := strings.Cut(read(t, top+"/docs/installing.md"), "\n## Containers\n")
	blocks := regexp.MustCompile("(?ms)^```sh\n(.*?)^```$").FindAllStringSubmatch(section, -1)
	if len(blocks) != 1 {
		t.Fatalf("docs/installing.md has %d blocks of commands from \"Containers\" on: this test types exactly one", len(blocks))
	}
	out := run(t, top, "env", "HOME="+openDir(t), "bash", "-euc", blocks[0][1]+"cp gate/sign.pem provider-sign.pem && "+
		"cp connector/sign.pem company-sign.pem && pwd")
	return out[strings.LastIndex(out, "\n")+1:]
}

// openDir returns a directory that every user may enter. Its path is short enough for a socket.
func openDir(t *testing.T) string {
	dir, err := os.MkdirTemp("", "dcann-")
	check(t, err)
	t.Cleanup(func() { os.RemoveAll(dir) })
	check(t, os.Chmod(dir, 0o755))
	return dir
}

// chown gives a tree to a user and the image's group. Only root can, and only root runs containers as another user.
func chown(t *testing.T, dir string, user int) {
	if os.Geteuid() == 0 {
		check(t, filepath.WalkDir(dir, func(path string, _ fs.DirEntry, _ error) error { return os.Chown(path, user, imageUser) }))
	}
}

// runAll starts the containers of all parts, and asks their probes. dir is the result of prepare.
func runAll(t *testing.T, dir string, all map[string]*container) {
	if len(all) < 6 || all["node-0"] == nil {
		t.Fatalf("the containers are %v: expected three nodes, a resolver, a gate and a host", slices.Collect(maps.Keys(all)))
	}
	var names []string
	for _, c := range all {
		c.host = testkit.Loopback()
		for _, name := range c.names {
			names = append(names, name+":", c.host+":")
		}
	}
	registry := "http://" + all["node-0"].host + ":7400"
	for name, c := range all {
		if strings.HasPrefix(name, "node-") {
			c.start(t, names)
		}
	}
	all["node-0"].await(t, []string{"health", registry})
	dcann := func(args string) string {
		return run(t, dir, strings.Fields("dcann --proof-wait 0 --retry 2m --registry "+registry+" "+args)...)
	}
	dcann("key new --out provider.pem")
	provider := dcann("org create --rotation provider.pem --sign-key provider-sign.pem --name Vault --role provider " +
		"--jurisdiction fr --domain vault.example --endpoint https://vault.example/")
	dcann("org status --accreditation-key country/D/accreditation.pem --status active " + provider)
	company := dcann("org create --rotation provider.pem --sign-key company-sign.pem --name Shop --role recipient " +
		"--jurisdiction fr --domain shop.example --use ServiceProvision:Name+EmailAddress")
	for name, c := range all {
		if !strings.HasPrefix(name, "node-") {
			c.start(t, []string{"https://registry.example", registry, "company: YOUR-IDENTIFIER", "company: " + company,
				"YOUR-IDENTIFIER", provider})
		}
	}
	for name, c := range all {
		if len(c.probes) == 0 || len(c.ports) == 0 {
			t.Errorf("%s has no probe, or no port", name)
		}
		for _, probe := range c.probes {
			c.await(t, probe)
		}
		for _, port := range c.ports {
			run(t, dir, "bash", "-c", ": </dev/tcp/"+c.host+"/"+port)
		}
		if strings.HasPrefix(name, "node-") {
			c.await(t, []string{"cluster", "status"})
			c.await(t, []string{"backup", "--to", "-"})
		}
		if strings.HasPrefix(name, "gate") {
			c.await(t, []string{"gate", "backup", "--to", "-"})
		}
		if name == "connector" {
			c.await(t, []string{"connector", "backup", "--to", "-"})
		}
		if strings.HasPrefix(name, "resolver") {
			until(t, func() error {
				_, err := try(dir, "dcann", "resolve", "--registry", "http://"+c.host+":7420", provider)
				return err
			})
		}
	}
}

// start runs the container. replace has pairs of a text in its settings and what stands for it here.
func (c *container) start(t *testing.T, replace []string) {
	replace = slices.Concat(replace, []string{"0.0.0.0:", c.host + ":", "127.0.0.1:", c.host + ":"})
	for path, dir := range c.volumes {
		replace = append(replace, path+"/", dir+"/")
	}
	c.local = strings.NewReplacer(replace...)
	settings, err := filepath.Glob(c.volumes["/etc/dcann"] + "/*.yaml")
	check(t, err)
	for _, file := range settings {
		text := read(t, file)
		if strings.Contains(text, "127.0.0.1:") {
			t.Errorf("%s has an address on loopback, which nobody outside of a container reaches", file)
		}
		check(t, os.WriteFile(file, []byte(c.local.Replace(text)), 0))
	}
	start(t, c.command(c.args))
}

// command returns dcann as it would run in the container: it has no home, and no directory for temporary files.
func (c *container) command(args []string) *exec.Cmd {
	cmd := exec.Command("dcann")
	cmd.Dir, cmd.Env = "/", []string{"TMPDIR=/nonexistent"}
	for _, arg := range args {
		cmd.Args = append(cmd.Args, c.local.Replace(arg))
	}
	for name, value := range c.env {
		cmd.Env = append(cmd.Env, name+"="+c.local.Replace(value))
	}
	if os.Geteuid() == 0 {
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: imageUser, Gid: imageUser}}
	}
	return cmd
}

func (c *container) await(t *testing.T, args []string) {
	t.Helper()
	until(t, func() error { return proc.Run(t, c.command(args)).Err() })
}
