package clitest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wallet"
)

// runJourney plays one random sequence of moves, key changes, backups and restores. The sequence is determined by the fault seed
// and the run number.
func runJourney(t *testing.T, run uint64) {
	inVirtualTime(t, func(t *testing.T) {
		t.Logf("SEED=%d, run %d", testkit.FaultSeed(), run)
		random := rand.New(rand.NewPCG(testkit.FaultSeed(), run))
		j := newJourney(t)
		for _, changes := range []int{2 + random.IntN(4), 1 + random.IntN(2)} {
			for range changes {
				j.change(random)
			}
			if country, ok := j.chooseRestore(random); ok {
				j.restoreAndRepair(country)
			}
		}

		j.change(random)
		j.expectReadersFindHer()
	})
}

// journey is an emigrant, plus a model of what each country's registry stores about the passport.
type journey struct {
	*emigrant
	countries []string
	route     []string        // the countries in the passport's current history, in order
	key       string          // the file of the second rotation key
	readers   []string        // the wallet directories of users who resolve the passport
	unable    map[string]bool // countries to which the passport can no longer move

	// The map "unsaved" holds, for each country, the first change made since the country's last backup. A restore would lose that
	// change.
	unsaved map[string]unsavedChange
}

type unsavedChange struct {
	stay      int // the index in journey.route of the country in which the change was made
	isArrival bool
	isClosing bool // true if the backup was taken mid-move, before the old country closed the passport
}

func newJourney(t *testing.T) *journey {
	countries := []string{"xa", "xb", "xc"}
	return &journey{emigrant: newEmigrant(t, countries...), countries: countries, route: []string{"xa"}, key: "phone",
		unable: map[string]bool{}, unsaved: map[string]unsavedChange{}}
}

func (j *journey) home() string { return j.route[len(j.route)-1] }

// The change method takes one random step: a move, a key change or a backup.
func (j *journey) change(random *rand.Rand) {
	others := slices.DeleteFunc(slices.Clone(j.countries), func(c string) bool { return c == j.home() })
	switch n := random.IntN(10); {
	case n < 6 && len(j.route) <= registry.MaxMoves:
		to := others[random.IntN(len(others))]
		if n < 2 && !j.unable[to] {
			j.backUpDuringTransfer(to)
		}
		j.moveTo(to)
	case n < 8:
		j.changeKey()
	default:
		j.t.Logf("%s is backed up", j.home())
		j.backUp(j.home())
		delete(j.unsaved, j.home())
	}
}

// chooseRestore picks a random country to restore, skipping those for which isBeyondRepair is true. It prefers a country that
// would lose a change in the restore.
func (j *journey) chooseRestore(random *rand.Rand) (country string, ok bool) {
	var candidates []string
	for _, c := range j.countries {
		if _, loses := j.unsaved[c]; !loses {
			candidates = append(candidates, c)
		} else if !j.isBeyondRepair(c) {
			candidates = append(candidates, slices.Repeat([]string{c}, 8)...)
		}
	}

	if len(candidates) == 0 {
		return "", false
	}
	return candidates[random.IntN(len(candidates))], true
}

// noteChange records in j.unsaved that the passport has changed in its current country. Only the first change since a backup is
// recorded. isArrival is true if the change is the passport's move into that country.
func (j *journey) noteChange(isArrival bool) {
	if _, noted := j.unsaved[j.home()]; !noted {
		j.unsaved[j.home()] = unsavedChange{stay: len(j.route) - 1, isArrival: isArrival}
	}
}

// backUpDuringTransfer begins a move to another country. It backs up the old country's registry before the passport is closed
// there.
func (j *journey) backUpDuringTransfer(to string) {
	j.t.Logf("%s is backed up during a transfer", j.home())
	j.expectExit(3, "step 1 of 4 is done", j.in(j.home(), "move --yes --key ./safe --wait 0 --to "+to)...)
	j.backUp(j.home())
	j.unsaved[j.home()] = unsavedChange{stay: len(j.route) - 1, isClosing: true}
}

func (j *journey) moveTo(to string) {
	j.t.Logf("she moves from %s to %s; refusal expected: %t", j.home(), to, j.unable[to])
	command := "move --key ./safe --to " + to
	if j.unable[to] {
		j.expectExit(1, "country "+to+" cannot take", j.in(j.home(), command)...)
		return
	}

	j.do(j.home(), command)
	j.noteChange(false)
	j.route = append(j.route, to)
	j.noteChange(true)
	j.addReader()
}

func (j *journey) changeKey() {
	j.t.Logf("she changes a key in %s", j.home())
	j.key += "+"
	j.runLine("key new --out ./%s", j.key)
	j.do(j.home(), "rotate --key ./safe --rotation ./safe,./"+j.key)
	j.noteChange(false)
	j.addReader()
}

// isBeyondRepair reports whether restoring a country would lose a change that the holder cannot repair. There are two such cases:
//   - The restore loses the passport's move from country A, and the passport has since returned to A.
//   - The restore loses the operation that closed the passport, and the passport has since returned to the restored country.
func (j *journey) isBeyondRepair(country string) bool {
	lost := j.unsaved[country]
	if lost.isClosing {
		return slices.Contains(j.route[lost.stay+1:], country)
	}
	return lost.isArrival && slices.Contains(j.route[lost.stay:], j.route[lost.stay-1])
}

func (j *journey) restoreAndRepair(country string) {
	lost, hasLost := j.unsaved[country]
	j.t.Logf("%s is restored; her route is %v; it loses something: %t, %+v", country, j.route, hasLost, lost)
	j.restore(country)

	if lost.isArrival {
		j.do(j.route[lost.stay-1], "move --key ./safe --to "+country)
	}
	switch {
	case !hasLost:
	case lost.isClosing: // the restored registry closes the passport again by itself
		j.unable[country] = true
	case country == j.home(): // the history resumes from the backup, without the later moves
		j.do(country, "repair --key ./safe")
		for _, abroad := range j.route[lost.stay:] {
			if abroad != country {
				j.unable[abroad] = true
			}
		}
		j.route = j.route[:lost.stay+1]
	default: // repeat the passport's last move out of the restored country
		last := len(j.route) - 1
		for j.route[last] != country {
			last--
		}
		j.do(country, "move --key ./safe --to "+j.route[last+1])
		j.unable[country] = true
	}

	j.do(j.home(), "check")
	for _, c := range j.countries {
		j.backUp(c)
	}
	clear(j.unsaved)
	j.addReader()
}

// addReader resolves the passport with a new, empty wallet.
func (j *journey) addReader() {
	j.readers = append(j.readers, fmt.Sprint("reader-", len(j.readers)))
	j.expectFinds(j.readers[len(j.readers)-1])
}

func (j *journey) expectReadersFindHer() {
	time.Sleep(time.Minute) // let the cached responses expire
	for _, reader := range j.readers {
		j.expectFinds(reader)
	}
}

func (j *journey) expectFinds(reader string) {
	j.t.Helper()
	answer := j.runLine("resolve -o json --wallet ./%s %s", reader, j.id)
	key := rogue.Must(wallet.ReadKey(j.file(j.key))).Public().Multikey()
	if !strings.Contains(answer, j.home()+".example/") || !strings.Contains(answer, string(key)) {
		j.t.Fatalf("%s gets %s: expected the key %s, from %s", reader, answer, key, j.home())
	}
}
