package clitest

import (
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit/rogue"
)

// The alert DcannAuditFindsLostEntries depends on this series and its labels.
func TestAuditorMetricShowsEntriesLostInRestore(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		e := newEmigrant(t, "xa")
		address := freeAddress(t)
		e.runLine("zone key --out ./auditor")
		startCommand(t, e.env, e.words("audit --data ./audit --key ./auditor --name auditor.example --http %s", address)...)

		e.do("xa", replacePhone)
		time.Sleep(5 * time.Second) // let the auditor see the update
		e.restore("xa")
		time.Sleep(80 * time.Second) // let the auditor refresh the root zone

		response, err := http.Get("http://" + address + "/metrics")
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()

		const want = `dcann_audit_lost_entries{country="xa",type="update"} 1`
		if got := string(rogue.Must(io.ReadAll(response.Body))); !strings.Contains(got, want) {
			t.Errorf("the metrics lack %s", want)
		}
	})
}
