package clock

import (
	"cmp"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/internal/event"
	"github.com/dcann/dcann/registry"
)

// A machine holds the Monitor under test, and implements Clocks with fake clocks that only the test advances.
type machine struct {
	t              *testing.T
	dir, boot      string
	now, lastEntry time.Time
	uptime         time.Duration
	watch          *Monitor
}

func (m *machine) Now() time.Time           { return m.now }
func (m *machine) SinceBoot() time.Duration { return m.uptime }
func (m *machine) Boot() string             { return m.boot }

func (m *machine) start() {
	watch, err := NewMonitor(m.dir, "n1", m, func() registry.Millis { return registry.MillisOf(m.lastEntry) })
	if err != nil {
		m.t.Fatal(err)
	}
	watch.AutoConfirm = func(string) bool { return false }
	watch.Event = func(event.Kind, string, ...any) {}
	m.watch = watch
}

// The method do simulates an event, such as "restart" or "step 6s".
func (m *machine) do(event string) {
	verb, argument, _ := strings.Cut(event, " ")
	d, err := time.ParseDuration(cmp.Or(argument, "0s"))
	if err != nil {
		m.t.Fatal(err)
	}

	switch verb {
	case "step":
		m.now = m.now.Add(d)
	case "run":
		m.now = m.now.Add(d)
		m.uptime += d
	case "entry": // the last entry is dated d ahead of this clock
		m.lastEntry = m.now.Add(d)
	case "reboot":
		m.now = m.now.Add(d)
		m.uptime = 0
		m.boot += "+"
		m.do("restart")
	case "restart":
		if err := m.watch.Save(); err != nil {
			m.t.Fatal(err)
		}
		m.start()
	case "lead":
		_ = m.watch.CheckClock(asLeader)
	case "confirm":
		m.watch.ConfirmClock()
	case "majority-agrees":
		m.watch.RecordAgreementWithMajority()
	case "leader-agrees":
		m.watch.RecordAgreementWithLeader()
	case "leader-differs":
		m.watch.RecordDisagreementWithLeader()
	default:
		m.t.Fatalf("unknown event %q", event)
	}
}

// Each case starts with a clock that is known to be correct, and that shows the time of the last entry.
func TestMonitorDetectsUnreliableClock(t *testing.T) {
	const behind = "before the registry's last entry"
	const gap = "30 days after"

	for _, test := range []struct {
		events   string
		follower bool
		want     string // substring of the expected warning; empty if the clock is trusted
	}{
		{events: "step 5s"},
		{events: "step 6s", want: "set forward"},
		{events: "run 1h, step -6s", want: "set back"},
		{events: "step 6s, lead, step -6s"},
		{events: "step 6s, restart", want: "set forward"},
		{events: "step 6s, confirm, restart"},
		{events: "step 4s, run 1m, majority-agrees, step 4s"},
		{events: "step 4s, majority-agrees, step 4s", want: "set forward"},
		{events: "step 1h, majority-agrees", want: "set forward"},
		{events: "step 1h, leader-agrees"},
		{events: "step 1h, leader-differs", want: "set forward"},
		{events: "leader-differs, step 1h"},

		{events: "entry 5s"},
		{events: "entry 6s, leader-agrees", want: behind},
		{events: "entry 1h, confirm, restart"},
		{events: "entry 1h, confirm, run 2h, majority-agrees, entry 6s", want: behind},

		{events: "run 721h"},
		{events: "reboot 720h"},
		{events: "reboot 721h", want: gap},
		{events: "reboot 721h", follower: true},
		{events: "reboot 721h, lead", follower: true, want: gap},
		{events: "reboot 721h, leader-agrees"},
		{events: "run 721h, majority-agrees, reboot 1h"},
	} {
		t.Run(test.events, func(t *testing.T) {
			now := time.Date(2026, 1, 5, 0, 0, 0, 0, time.UTC)
			m := &machine{t: t, dir: t.TempDir(), boot: "first", now: now, lastEntry: now}
			m.start()
			m.watch.RecordAgreementWithMajority()
			for event := range strings.SplitSeq(test.events, ", ") {
				m.do(event)
			}

			err := m.watch.CheckClock(!test.follower)
			if (err == nil) != (test.want == "") || !strings.Contains(fmt.Sprint(err), test.want) {
				t.Errorf("got %v, want the warning %q", err, test.want)
			}
		})
	}
}

func TestOSErrorIsNotReportedAsDamage(t *testing.T) {
	dir := t.TempDir()
	testkit.ExpectOpenFileLimitError(t, func() error {
		_, err := NewMonitor(dir, "n1", new(machine), nil)
		return err
	})
}
