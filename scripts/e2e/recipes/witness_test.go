//go:build e2e

package recipes

import (
	"fmt"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
)

// While a witness is suspended, a fresh lookup must not return a removed key, and must still succeed for an unchanged passport.
func TestLookupNeverReturnsRemovedKeyWhileWitnessIsDown(t *testing.T) {
	testkit.SkipIfShort(t)
	t.Parallel()
	s := newProject(t)
	s.install(t)
	s.installWheel(t)
	s.startShell(t, fmt.Sprintf(`DCANN_REGISTRY=http://%[1]s
		RESOLVER=http://%[2]s
		for key in log witness holder old new; do dcann key new --out $key.pem; done
		dcann trust --key log.pem --origin localhost/xz | grep ^log > trust.txt
		echo "witness one $(dcann witness key --key witness.pem --name witness.example) http://%[3]s" >> trust.txt
		echo "quorum one" >> trust.txt
		dcann witness --data witness --key witness.pem --name witness.example --http %[3]s --trust trust.txt & witness=$!
		dcann serve --dev --country xz --data registry --http %[1]s --checkpoint-key log.pem --witnesses trust.txt &
		dcann resolver --trust trust.txt --data resolver --listen %[2]s --min-free 32MiB &
		changed=$(dcann --retry 2m passport create --rotation holder.pem --grant-key old=old.pem)
		unchanged=$(dcann passport create --rotation holder.pem --grant-key new=new.pem)
		`, testkit.FreeAddress(t), testkit.FreeAddress(t), testkit.FreeAddress(t)))

	programs := []string{"node keys.mjs", "venv/bin/python keys.py"}
	await := func(passport, want string) {
		for _, program := range programs {
			testkit.Eventually(t, program+" prints "+want, func() bool { return s.shell(t, program+" "+passport) == want })
		}
	}
	await("$changed", "old")

	s.shell(t, `kill -STOP "$witness"`)
	resume := func() { s.shell(t, `kill -CONT "$witness"`) }
	defer resume()
	s.shell(t, `dcann passport update --proof-wait 0 --yes --key holder.pem --remove old --grant-key new=new.pem "$changed"`)
	for _, program := range programs {
		// The unchanged passport must resolve, although the resolver refuses the checkpoint that the leader publishes without the
		// witness after 30 seconds.
		if got := s.shell(t, program+" $unchanged"); got != "new" {
			t.Errorf("%s: got %q for the unchanged passport, want its key", program, got)
		}
	}
	for _, program := range programs {
		if got := s.shell(t, program+" $changed"); got != "country-unreachable" {
			t.Errorf("%s: got %q for the changed passport, want country-unreachable", program, got)
		}
	}

	resume()
	await("$changed", "new")
}
