//go:build e2e && linux

package distance

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"os"
	"runtime"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/internal/testkit/sitetest"
)

// A Site is one party's machine, with the host name NAME.example. Its programs reach each other without delay.
type Site struct {
	*sitetest.Site // runs commands in the site's namespace

	// Client sends requests from this site. It follows no redirect.
	Client *http.Client

	world     *World
	name      string
	address   netip.Addr
	namespace *os.File
	link      *os.File // the TUN device
}

const (
	linkName        = "ocean"
	threadNamespace = "/proc/thread-self/ns/net"
)

// Name returns the site's name: an element of Config.Users, a country code, or "board".
func (s *Site) Name() string { return s.name }

func (s *Site) host() string { return s.name + ".example" }

func (s *Site) url(port int) string { return fmt.Sprintf("https://%s:%d", s.host(), port) }

// open creates the site's namespace and TUN device. After Site.close, the kernel removes both as soon as no process uses them.
func (s *Site) open(config *tls.Config) error {
	err := onOwnThread(func() (err error) {
		if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
			return fmt.Errorf("create a network namespace, which needs root: %w", err)
		}
		if s.namespace, err = os.Open(threadNamespace); err != nil {
			return err
		}
		s.link, err = openTUN(linkName)
		return err
	})
	if err != nil {
		return err
	}

	s.enter()
	s.Client = &http.Client{
		Timeout:       testkit.WaitTimeout,
		Transport:     &http.Transport{DialContext: s.dial, TLSClientConfig: config.Clone(), MaxIdleConnsPerHost: 128},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}

	// The long transmit queue keeps a burst from being dropped while the test process waits for CPU time.
	steps := fmt.Sprintf("link set lo up\naddress add %s/24 dev %s\nlink set %[2]s txqueuelen %d up\n", s.address, linkName, packetsInFlight)

	configure := s.CommandForProgram("ip", "-batch", "-")
	configure.Stdin = strings.NewReader(steps)
	_, err = proc.ExecOutput(s.world.Ctx, configure)
	return err
}

// These are the names of common TCP congestion control algorithms.
const (
	CUBIC = "cubic" // Linux's default
	BBR   = "bbr"
)

// SetCongestionControl sets the algorithm for all later connections between sites. By default a namespace uses the machine's
// algorithm.
func (w *World) SetCongestionControl(name string) {
	for _, s := range w.sites {
		network := netip.PrefixFrom(s.address, 24).Masked()
		_, err := proc.ExecOutput(w.Ctx, s.CommandForProgram("ip", "route", "replace", network.String(), "dev", linkName, "congctl", name))
		w.Must(err)
	}
}

// The method close releases the site's resources, even if Site.open failed halfway.
func (s *Site) close() {
	if s.Client != nil {
		s.Client.CloseIdleConnections()
	}
	s.link.Close()
	s.namespace.Close()
}

// enter makes the site's commands run in its network namespace, with the world's hosts file mounted over /etc/hosts.
func (s *Site) enter() {
	w := s.world
	network := fmt.Sprintf("--net=/proc/%d/fd/%d", os.Getpid(), s.namespace.Fd())
	s.Site = w.WithCommandPrefix("nsenter", network, "unshare", "--mount", "sh", "-c", `mount --bind hosts /etc/hosts && exec "$@"`, "sh").
		WithCommandPrefix("nice", "-n", "5"). // lower priority than the test process, which forwards all packets
		WithEnv("SSL_CERT_FILE="+w.Path("tls-cert.pem"), "SSL_CERT_DIR="+w.Path("no-other-authorities"),
			"DCANN_WALLET="+w.Path(s.name+".wallet"))
}

// dial connects from the site to a site's host name, or to its own loopback address.
func (s *Site) dial(ctx context.Context, network, address string) (conn net.Conn, err error) {
	for _, other := range s.world.sites {
		address = strings.Replace(address, other.host(), other.address.String(), 1)
	}
	// Require an IP address, so that the dialer creates its socket on the calling thread, which enters the site's namespace.
	if _, err := netip.ParseAddrPort(address); err != nil {
		return nil, fmt.Errorf("%s is not the address of a site", address)
	}

	err = onOwnThread(func() (err error) {
		if err := unix.Setns(int(s.namespace.Fd()), unix.CLONE_NEWNET); err != nil {
			return err
		}
		conn, err = new(net.Dialer).DialContext(ctx, network, address)
		return err
	})
	return conn, err
}

// onOwnThread runs f, which may move its thread into another network namespace, and then moves the thread back.
func onOwnThread(f func() error) error {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()

	original, err := os.Open(threadNamespace)
	if err != nil {
		return err
	}
	defer original.Close()

	err = f()
	return errors.Join(err, unix.Setns(int(original.Fd()), unix.CLONE_NEWNET))
}

// openTUN creates a TUN device in the thread's namespace. Each read and write of the file is one IP packet.
func openTUN(name string) (*os.File, error) {
	request, err := unix.NewIfreq(name)
	if err != nil {
		return nil, err
	}
	request.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI)

	fd, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_CLOEXEC|unix.O_NONBLOCK, 0)
	if err != nil {
		return nil, fmt.Errorf("open /dev/net/tun: %w", err)
	}
	if err := unix.IoctlIfreq(fd, unix.TUNSETIFF, request); err != nil {
		unix.Close(fd)
		return nil, fmt.Errorf("create a TUN device: %w", err)
	}
	return os.NewFile(uintptr(fd), name), nil
}
