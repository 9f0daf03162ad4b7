package bench

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/registry/grant"
)

func TestMemberRetriesWhileOthersMakeProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var m holders
		began := time.Now()
		go func() {
			for range 6 {
				time.Sleep(30 * time.Second)
				_ = m.patiently(t.Context(), func() error { return nil })
			}
		}()
		err := m.patiently(t.Context(), func() error { return grant.NotYours })
		if waited := time.Since(began).Round(time.Minute); !errors.Is(err, grant.NotYours) || waited != 5*time.Minute {
			t.Errorf("it gave up after %v with %v, and the last other member got on after 3m", waited, err)
		}
	})
}
