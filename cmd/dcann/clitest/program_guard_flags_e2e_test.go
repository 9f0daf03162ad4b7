//go:build e2e

package clitest

import (
	"context"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/httpservice"
)

// guardFixture provides a user with the records and files that the command lines in guardLines refer to.
type guardFixture struct {
	*proxyFixture
	user *person
}

// The method variable creates the record or file that $name refers to, and returns its ID or path. It does not expand $server or
// $admin.
func (f guardFixture) variable(name string) string {
	p := f.user
	switch name {
	case "accreditation":
		return f.accreditation
	case "attestor":
		return string(f.attestor)
	case "attestorKey":
		return f.orgAdmin.file("State sign")
	case "shop":
		return string(f.shop.ID)
	case "shopKey":
		return f.orgAdmin.file("Corner Shop sign")
	case "vault":
		return f.first.id
	case "vaultKey":
		return f.orgAdmin.file("First sign")
	case "holder":
		return f.anyCustomer().file("wallet")
	case "applicant":
		id := p.runLine("org create --rotation ./safe --sign-key ./next --name Applicant --role attestor")
		p.runLine("org check %s", id)
		return id
	case "bob":
		id := p.runLine("passport create --rotation ./safe")
		p.runLine("strand add --key ./safe --id open --provider %s --path s/1 --class Interest --visibility public %s", f.first.id, id)
		return id
	case "gone":
		id := f.variable("bob")
		p.runLine("passport deactivate --key ./safe --yes %s", id)
		return id
	case "list":
		return f.tempFile(f.variable("bob") + "\n")
	case "proof":
		return f.tempFile(p.runLine("prove %s", f.variable("bob")))
	case "offers":
		p.mustRun(append(f.expand(guardLines["offer add"]), "--trust", f.trust)...)
		return p.file("offers")
	case "root":
		p.runLine("zone init --test --member m=%s --threshold 1 --online-key ./next --out ./p.json", p.file("safe"))
		p.runLine("zone sign --key ./safe ./p.json")
		p.resultOf("zone sign --zone-root ./p.json ./p.json").expect(program.ExitUsage, "--zone-root has no effect")
		p.runLine("zone publish --dir ./zone --key ./next ./p.json")
		return p.file("zone/1.root.json")
	}
	return "$" + name
}

func (f guardFixture) expand(line string) []string {
	words := f.user.words("%s", line)
	for i, word := range words {
		words[i] = os.Expand(word, f.variable)
	}
	return words
}

// callingServer redirects a command line to another server. It uses the given socket if the line has --admin, and otherwise the
// given address.
func callingServer(args []string, address, socket string) []string {
	if slices.Contains(args, "--admin") {
		return withFlag(args, "--admin", "unix:"+socket)
	}
	if at := slices.Index(args, "$server"); at >= 0 {
		return withFlag(args, args[at-1], "http://"+address)
	}
	return withFlag(args, "--registry", "http://"+address)
}

// listenSilently accepts connections and never responds.
func listenSilently(t *testing.T, network, address string) {
	l, err := httpservice.Listen(new(net.ListenConfig), t.Context(), network, address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			defer conn.Close()
		}
	}()
}

// blamesTrust matches the errors that report a trust file from another registry.
var blamesTrust = regexp.MustCompile(`trust file|trusted key|foreign\.txt`)

func TestEveryCommandHonoursNetworkFlags(t *testing.T) {
	for name, c := range guardedCommands() {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				f := guardFixture{proxyFixture: newProxyFixture(t, nil)}
				f.user = newPerson(t, f.address, "safe", "next")
				if line := guardLines[name]; line != "" {
					f.checkGuards(c, f.user.action(f.expand(line)...))
				} else if prepare := guardAction(name); prepare != nil { // TestNetworkFlagsAreTestedForEveryCommand reports a missing case
					f.checkGuards(c, prepare(f.proxyFixture))
				}
			})
		})
	}
}

func (f guardFixture) checkGuards(c *cobra.Command, a action) {
	t := f.t
	run := func(args []string) (code int, output string, took time.Duration) {
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
		defer cancel()
		began := time.Now()
		code, stdout, stderr := a.user.run(ctx, args...)
		return code, stdout + stderr, time.Since(began)
	}

	args := a.args
	if listsFlag(c, "trust") {
		other, _ := devNode(t)
		foreign := f.user.writeFile("foreign.txt", newPerson(t, other).mustRun("trust")+"\n")
		logBefore := f.orgAdmin.runLine("watch --until-now")
		code, output, _ := run(withFlag(args, "--trust", foreign))
		if code == program.ExitOK || !blamesTrust.MatchString(output) {
			t.Errorf("with a foreign trust file: exit code %d: %s", code, output)
		}
		if f.orgAdmin.runLine("watch --until-now") != logBefore {
			t.Errorf("with a foreign trust file, it has written to the registry: %s", output)
		}
		args = withFlag(args, "--trust", f.trust)
	}

	if listsFlag(c, "timeout") {
		address, socket := freeAddress(t), filepath.Join(f.sockets, "silent")
		listenSilently(t, "tcp", address)
		listenSilently(t, "unix", socket)
		code, output, took := run(withFlag(withFlag(callingServer(args, address, socket), "--timeout", "1s"), "--retry", "0"))
		if code != program.ExitUnavailable || took > 14*time.Second {
			t.Errorf("with a silent server and --timeout 1s: exit code %d after %v: %s", code, took, output)
		}
	}

	isBenchmark := strings.HasPrefix(c.CommandPath(), "dcann bench") // a benchmark does not stop at a failed request, but counts it
	if listsFlag(c, "retry") && !isBenchmark {
		code, output, took := run(withFlag(callingServer(args, freeAddress(t), filepath.Join(f.sockets, "none")), "--retry", "40s"))
		if code != program.ExitUnavailable || took < 30*time.Second {
			t.Errorf("with a closed port and --retry 40s: exit code %d after %v: %s", code, took, output)
		}
	}

	if listsFlag(c, "trust") && a.browser == nil {
		if code, output, _ := run(args); code != program.ExitOK && blamesTrust.MatchString(output) {
			t.Errorf("with the right trust file: exit code %d: %s", code, output)
		}
	}
}
