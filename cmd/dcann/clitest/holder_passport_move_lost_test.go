package clitest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

func TestMoveIsRepeatableAfterOldCountryIsRestored(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		e := newEmigrant(t, "xa", "xb", "xc")
		e.do("xa", "update --key ./phone --grant-key ./online") // makes the lost history longer than the one that will replace it
		e.do("xa", "move --key ./phone --to xb")
		e.do("xb", replacePhone)
		e.do("xb", "move --key ./next --to xc")
		e.restore("xa")

		advice := fmt.Sprintf("dcann passport move --registry %s --to xb %s", e.urls["xa"], e.id)
		for _, command := range []string{"check", "check --accept", "repair --key ./safe", replacePhone, "move --key ./safe --to xc"} {
			e.expectExit(1, advice, e.in("xa", command)...)
		}

		// The holder removed the key "phone" in xb, but xa's restored record lists it again. Lookups must stop showing that key
		// as soon as the holder repeats the first step of the move, which signs the transfer.
		e.expectExit(3, "step 1 of 4 is done", e.in("xa", "move --yes --key ./safe --to xb --wait 0")...)
		e.expectFound("xa")

		code, home, said := e.run(t.Context(), e.in("xa", "move --yes --key ./safe --to xb")...)
		if code != program.ExitOK || home != e.urls["xc"] || strings.Contains(said, "WARNING") {
			t.Errorf("the move exits with %d, prints %q and says %s: expected the URL of xc, and no warning", code, home, said)
		}
		e.expectFound("xc")
		e.do("xc", "check")
	})
}

func TestMoveIsRepeatableAfterRestoreAndKeyTheft(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		e := newEmigrant(t, "xa", "xb")
		e.do("xa", "move --key ./phone --to xb")
		e.do("xb", replacePhone)
		e.restore("xa")

		theft := e.do("xa", "rotate --wallet ./stolen --key ./phone --rotation ./thief")
		e.do("xa", "recover --key ./safe --rotation ./safe --undo "+theft)
		e.do("xa", "check --wallet ./laptop")
		e.do("xa", "move --key ./safe --to xb")
		e.expectFound("xb")
		e.do("xb", "check")

		// This wallet has seen only the restored history, and xb serves a different one. The wallet must attribute the difference
		// to another device, and not to a faulty registry.
		e.expectExit(1, "changed, but not by this wallet", e.in("xb", "check --wallet ./laptop")...)
		e.do("xb", "check --wallet ./laptop --accept")
	})
}

func TestMoveIsRepeatableAfterNewCountryIsRestored(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		e := newEmigrant(t, "xa", "xb")
		e.do("xa", "move --key ./phone --to xb")
		e.do("xb", replacePhone)
		e.runLine("resolve --wallet ./company %s", e.id)
		e.restore("xb")

		e.expectExit(program.ExitOK, "dcann passport repair", e.in("xa", "move --yes --key ./safe --to xb")...)
		e.do("xb", "repair --key ./safe")
		e.expectFound("xb")
		e.runLine("resolve --wallet ./company %s", e.id)
		e.do("xb", "check")
	})
}

func TestMoveIsRepeatableAfterBothCountriesAreRestored(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		e := newEmigrant(t, "xa", "xb")
		e.do("xa", "move --key ./phone --to xb")
		e.do("xb", replacePhone)
		e.restore("xa")
		e.restore("xb")

		// The holder repeats the move. The wallet does not record the new transfer as its own change, so the holder must confirm
		// that transfer with "passport check --accept".
		e.expectExit(program.ExitOK, "dcann passport check --accept", e.in("xa", "move --yes --key ./safe --to xb")...)
		e.do("xb", "check --accept")
		e.expectFound("xb")
	})
}

// The recovery sheet must be enough to repeat the move, because it may be the holder's only usable key. The other keys may be in
// a browser, or on a device that was added after the backup.
func TestRecoverySheetCanRepeatMoveLostInRestore(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		e := newEmigrant(t, "xa", "xb")
		id := e.runLine("wallet init --sheet ./sheet")
		e.backUp("xa")
		e.runLine("passport move --yes --to xb")
		e.restore("xa")

		e.runLine("wallet recover --wallet ./spare --registry %s --keep-keys --yes ./sheet", e.urls["xa"])
		e.runLine("passport move --wallet ./spare --yes --to xb")
		e.expectStdoutContains("xb.example/xb", e.words("resolve --wallet ./reader %s", id)...)
		e.runLine("passport check --registry %s", e.urls["xb"])
	})
}

func TestMoveBackToRestoredCountryIsRefused(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		e := newEmigrant(t, "xa", "xb")
		e.do("xa", "move --key ./phone --to xb")
		e.do("xb", replacePhone)
		e.restore("xa")

		const refusal = "no longer has the entries with which the passport left it"
		e.expectExit(1, refusal, e.in("xb", "move --yes --key ./safe --to xa")...)
		e.do("xa", "move --key ./safe --to xb")
		e.expectExit(1, refusal, e.in("xb", "move --yes --key ./safe --to xa")...)
		e.expectFound("xb")
	})
}

// The backup was taken after the transfer was signed, but before the old country closed the passport. The restored country
// therefore closes the passport a second time, with a different salt.
func TestMoveBackIsRefusedAfterRestoreOfMidTransferBackup(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		e := newEmigrant(t, "xa", "xb")
		e.expectExit(3, "step 1 of 4 is done", e.in("xa", "move --yes --key ./phone --to xb --wait 0")...)
		e.backUp("xa")
		e.do("xa", "move --key ./phone --to xb")
		e.do("xb", replacePhone)
		e.restore("xa")
		e.expectExit(1, "country xa cannot take", e.in("xb", "move --yes --key ./safe --to xa")...)

		// After a second restore, the repeated closing operation predates xa's new log. Lookups must still succeed.
		e.backUp("xa")
		e.restore("xa")
		e.expectFound("xb")
	})
}

func TestPassportMoveFailsIfDestinationIsRestoredMidway(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		e := newEmigrant(t, "xa", "xb")
		e.do("xa", "move --key ./phone --to xb")
		e.expectExit(3, "step 1 of 4 is done", e.in("xb", "move --yes --key ./safe --to xa --wait 0")...)
		e.restore("xa")

		const refusal = "has not arrived: the log of country xa has other entries"
		e.expectExit(1, refusal, e.in("xb", "move --yes --key ./safe --to xa")...)
		e.eraseRestoredRecord("xa")
		e.expectExit(1, refusal, e.in("xb", "move --yes --key ./safe --to xa")...)
	})
}

func TestMoveBackToErasedRecordIsRefused(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		e := newEmigrant(t, "xa", "xb")
		e.do("xa", "move --key ./phone --to xb")
		e.restore("xa")
		e.eraseRestoredRecord("xa")
		e.expectExit(1, "country xa cannot take", e.in("xb", "move --yes --key ./safe --to xa")...)
	})
}

func TestPassportResolvesAfterLostMoveIsRepaired(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		e := newEmigrant(t, "xa", "xb")
		e.do("xa", "move --key ./phone --to xb")
		e.do("xb", replacePhone)
		resolve := e.words("resolve --wallet ./company %s", e.id)
		e.mustRun(resolve...)
		e.do("xb", "move --key ./next --to xa")
		e.restore("xa")

		// The key that the holder removed abroad is valid again in the restored record. An update signed with that key must not
		// be accepted as a repair.
		e.do("xa", "update --wallet ./stolen --key ./phone --grant-key ./thief")
		time.Sleep(time.Minute) // let the cached response expire
		e.expectExit(1, "has lost it in a restore", resolve...)

		e.do("xa", "repair --key ./safe")
		e.expectStdoutContains("xa.example/xa", resolve...)
		e.expectExit(1, "an earlier stay that the passport's history lacks", e.in("xa", "move --yes --key ./safe --to xb")...)
	})
}

func TestWeakerKeyCanRepairMoveLostInRestore(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		e := newEmigrant(t, "xa", "xb")
		e.do("xa", "move --key ./phone --to xb")
		resolve := e.words("resolve --wallet ./company %s", e.id)
		e.mustRun(resolve...)
		e.do("xb", "move --key ./phone --to xa")
		e.restore("xa")
		time.Sleep(time.Minute) // let the cached response expire
		e.expectExit(1, "has lost it in a restore", resolve...)

		e.do("xa", "repair --key ./phone")
		e.expectStdoutContains("xa.example/xa", resolve...)
	})
}

// The passport moves back to xa. A restore of xa then loses that move, and so revives a removed key. A thief uses that key to
// move the passport to xc, which was never restored. A resolver that saw the lost history must still reject the record.
func TestResolverRejectsMoveSignedWithKeyRevivedByRestore(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		e := newEmigrant(t, "xa", "xb", "xc")
		e.do("xa", "move --key ./phone --to xb")
		e.do("xb", replacePhone)
		resolve := e.words("resolve --wallet ./company %s", e.id)
		e.mustRun(resolve...)
		e.do("xb", "move --key ./next --to xa")
		e.restore("xa")

		e.do("xa", "move --wallet ./stolen --key ./phone --to xc")
		time.Sleep(time.Minute) // let the cached response expire
		e.expectExit(1, "has lost it in a restore", resolve...)
		// A second lookup, which uses xc's cached response, must fail too.
		e.expectExit(1, "has lost it in a restore", resolve...)

		e.do("xc", replacePhone+" --wallet ./spare")
		time.Sleep(time.Minute)
		e.expectStdoutContains("xc.example/xc", resolve...)
	})
}

func TestPassportRepairAdvisesGivingUpUnfinishableMove(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		e := newEmigrant(t, "xa", "xb", "xc")
		e.do("xa", "move --key ./phone --to xb")
		e.backUp("xb")
		e.expectExit(3, "step 1 of 4 is done", e.in("xb", "move --yes --key ./safe --to xa --wait 0")...)
		resolve := e.words("resolve --wallet ./company %s", e.id)
		e.mustRun(resolve...)
		e.restore("xb")
		e.restore("xa")
		e.expectExit(1, "stays in country xb. To give the move up, type: dcann passport check --accept "+e.id,
			e.in("xb", "repair --yes --key ./safe")...)

		e.do("xb", "check --accept")
		e.do("xb", replacePhone)
		time.Sleep(time.Minute) // let the cached response expire
		e.expectStdoutContains("xb.example/xb", resolve...)
		e.do("xb", "move --key ./next --to xc")
	})
}
