package telemetry

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dcann/dcann/resolver"
)

func TestRecoveryIsLoggedAfterEachOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out bytes.Buffer
		log := NewFetchLogger(slog.New(slog.NewTextHandler(&out, nil)), "", prometheus.NewRegistry())
		failure := &resolver.Error{Kind: resolver.Unreachable, Detail: "https://user:secret@node has no proof of did:dcann:xz:abc"}

		for _, step := range []struct {
			name                 string
			lasts                time.Duration
			failures, recoveries int
		}{
			{"the first failure", 0, 1, 1},
			{"one bad record among good ones", 0, 0, 0},
			{"a second outage within a minute", 5 * time.Second, 0, 1},
			{"a long outage", time.Minute, 1, 1},
		} {
			out.Reset()
			log.ObserveFetch("xz", failure)
			time.Sleep(step.lasts)
			log.ObserveFetch("xa", nil)
			log.ObserveFetch("xz", failure)
			log.ObserveFetch("xz", nil)
			log.ObserveFetch("xz", nil)

			got := out.String()
			if strings.Count(got, "level=WARN") != step.failures || strings.Count(got, "have recovered") != step.recoveries {
				t.Errorf("%s: got %q, want %d failures and %d recoveries", step.name, got, step.failures, step.recoveries)
			}
			if strings.Count(got, "has no proof") != step.failures+step.recoveries {
				t.Errorf("%s: got %q, want the cause in each line", step.name, got)
			}
			if strings.Contains(got, "secret") || strings.Contains(got, "did:") {
				t.Errorf("%s: got %q, want neither password nor identifier", step.name, got)
			}
		}
	})
}
