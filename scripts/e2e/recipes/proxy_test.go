//go:build e2e

package recipes

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/scripts/e2e"
)

// Both addresses belong to the loopback interface of the test's network namespace, which has no other interface.
const publicAddress, privateAddress = "11.0.0.2", "10.0.0.2"

const tinyproxyConfig = `Listen 127.0.0.1
Port 3128
BasicAuth shop s3cret
ConnectPort 443
LogLevel Connect
LogFile "tinyproxy.log"
`

// TestLibrariesWorkBehindHTTPProxy puts tinyproxy between the libraries and a gate with TLS. The gate listens on a public address
// and a private address, and the proxy is willing to connect to both. Any refusal of the private address must therefore come from
// the library.
func TestLibrariesWorkBehindHTTPProxy(t *testing.T) {
	testkit.SkipIfShort(t)
	t.Parallel()
	testkit.FailUnlessRoot(t)
	s := newProject(t)
	s.install(t)
	s.installWheel(t)
	setAddress := s.isolate(t)
	s.startServers(t)

	setAddress(publicAddress)
	s.shell(t, `openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout tls.key -out tls.crt \
		-subj /CN=vault.example -addext subjectAltName=DNS:vault.example`)
	s.variables["SSL_CERT_FILE"] = filepath.Join(s.dir, "tls.crt")
	s.variables["NODE_EXTRA_CA_CERTS"] = s.variables["SSL_CERT_FILE"]
	provider := s.registerProvider(t, "https://vault.example/")
	s.startGate(t, "--sign-key", "own-1.pem", "--http", ":443", "--tls-cert", "tls.crt", "--tls-key", "tls.key")
	h := s.newHolderAt(t, provider)
	s.shell(t, `printf hello | dcann --wallet "$1" vault put purchases/a.txt -`, h.wallet)

	log := filepath.Join(s.dir, "tinyproxy.log")
	readLog := func() string {
		text, _ := os.ReadFile(log) // the file is missing until the proxy has started
		return string(text)
	}
	check(t, os.WriteFile(filepath.Join(s.dir, "tinyproxy.conf"), []byte(tinyproxyConfig), 0o600))
	proc.Start(t, s.command(testkit.ToolPath(t, "tinyproxy"), "-d", "-c", "tinyproxy.conf"))
	s.shell(t, `curl -s --retry 30 --retry-delay 1 --retry-connrefused http://127.0.0.1:3128/`)

	const proxy = "http://shop:s3cret@127.0.0.1:3128"
	const withoutDNS = `unshare --mount sh -c 'umount /etc/hosts && exec "$@"' sh `
	for _, c := range []struct {
		name, address, proxy, prefix string
		want, wantTunnel             string
	}{
		{"by address", publicAddress, proxy, "", "hello", publicAddress + ":443"},
		{"by name", publicAddress, proxy, "BY_NAME=true " + withoutDNS, "hello", "vault.example:443"},
		{"by address, without DNS", publicAddress, proxy, withoutDNS, "unreachable", ""},
		{"wrong password", publicAddress, strings.Replace(proxy, "s3cret", "s3cret2", 1), "", "proxy-refused", publicAddress + ":443"},
		{"private address", privateAddress, proxy, "", "private-address", ""},
		{"without the option", publicAddress, "", "HTTPS_PROXY=" + proxy + " ", "hello", ""},
	} {
		setAddress(c.address)
		for _, l := range slices.Concat(languages, intercepted) {
			before := readLog()
			got := proc.Run(t, s.shellCommand(`PROXY=$1 `+c.prefix+l.read+` "$2"`, c.proxy, h.grant.Text()))
			if got.Stdout != c.want+"\n" || strings.Contains(got.Stderr, "s3cret") {
				t.Errorf("%s, %s: got %s%s, want %s, and no password", l.name, c.name, got.Stdout, got.Stderr, c.want)
			}

			_, request, _ := strings.Cut(strings.TrimPrefix(readLog(), before), "): CONNECT ")
			if tunnel, _, _ := strings.Cut(request, " "); tunnel != c.wantTunnel {
				t.Errorf("%s, %s: the proxy was asked for %q, want %q", l.name, c.name, tunnel, c.wantTunnel)
			}
		}
	}
}

// The method isolate makes the fixture's later commands run in their own network namespace, with their own /etc/hosts. The
// returned function sets the address of vault.example in that file.
func (s *fixture) isolate(t *testing.T) (setAddress func(string)) {
	t.Helper()
	hosts := filepath.Join(t.TempDir(), "hosts")
	setAddress = func(address string) {
		check(t, os.WriteFile(hosts, []byte("127.0.0.1 localhost\n"+address+" vault.example\n"), 0o644))
	}
	setAddress(publicAddress)

	const setUp = `ip link set lo up; ip address add "$2" dev lo; ip address add "$3" dev lo
		mount --bind "$1" /etc/hosts; echo isolated >&2; exec sleep infinity`
	keeper := proc.Start(t, exec.Command("unshare", "--mount", "--net", "sh", "-ec", setUp, "sh", hosts, publicAddress, privateAddress))
	e2e.AwaitLog(t, keeper, "isolated")

	s.prefix = []string{"nsenter", "--mount", "--net", "--target", strconv.Itoa(keeper.Pid()), "env", "--chdir", s.dir}
	return setAddress
}
