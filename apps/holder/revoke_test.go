package holder

import (
	"errors"
	"io"
	"testing"

	"github.com/dcann/dcann/registry/vault"
)

func TestRemainingGrantsAreRevokedIfReceiptIsMissing(t *testing.T) {
	missing := missingReceipt(new(Grant), vault.Unavailable)
	for _, c := range []struct {
		answers     [3]error
		calls       int
		want        error
		onlyReceipt bool
	}{
		{[3]error{missing, missing, nil}, 3, missing, true},
		{[3]error{missing, io.EOF, nil}, 2, io.EOF, false},
	} {
		calls := 0
		err := endEach(make([]*Grant, 3), func(*Grant) error {
			calls++
			return c.answers[calls-1]
		})
		if calls != c.calls || !errors.Is(err, c.want) || IsRevokedWithoutReceipt(err) != c.onlyReceipt {
			t.Errorf("answers %v: got %v after %d calls, want %v after %d", c.answers, err, calls, c.want, c.calls)
		}
	}
}
