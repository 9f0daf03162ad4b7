package cause_test

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// The constant published lists the cause codes of past releases. Programs may rely on these codes. Add a new cause here when it
// is released.
const published = `outcome-unknown disk-full disk-quota read-only-disk permission-denied not-permitted disk-error
too-many-files no-such-path not-directory is-directory file-missing file-empty file-damaged
certificate-expired certificate-untrusted certificate-name certificate-invalid own-certificate-expired
own-authority-untrusted own-certificate-refused no-https only-https proxy-unreachable proxy-refuses
proxy-no-tunnel proxy-failed no-such-host dns-failed address-not-public connection-refused
connection-reset no-route network-unreachable timeout stopping overloaded not-member not-accepting
too-many-connections address-unknown redirect web-page no-witness-quorum seal-too-old clock-suspect no-leader
untrusted-log rate-limit creation-limit record-limit strand-limit`

func TestErrorCodesOfEarlierReleasesAreRecognised(t *testing.T) {
	for code := range strings.FieldsSeq(published + " status-502") {
		if got := cause.Of(cause.FromRemoteCode(code)); string(got) != code {
			t.Errorf("the code %s is read as %q: a published code must not change", code, string(got))
		}
	}
}

func TestEveryCauseConstantHasOneTableRow(t *testing.T) {
	source, err := os.ReadFile("codes.go")
	if err != nil {
		t.Fatal(err)
	}

	var declared []cause.Cause
	for _, match := range regexp.MustCompile(`Cause = "([a-z]+(?:-[a-z]+)*)"`).FindAllSubmatch(source, -1) {
		declared = append(declared, cause.Cause(match[1]))
	}
	slices.Sort(declared)
	rows := slices.Compact(slices.Sorted(slices.Values(cause.All())))
	if !slices.Equal(declared, rows) || len(rows) != len(cause.All()) {
		t.Errorf("codes.go declares %d codes in the form no-leader, and its table has %d rows for %d codes",
			len(declared), len(cause.All()), len(rows))
	}
}

func TestUnknownRemoteCodeYieldsNoCause(t *testing.T) {
	for _, code := range []string{"", "of-a-later-release", "no answer in time", "502", "status-200", "status-+502", "status-"} {
		if err := cause.FromRemoteCode(code); err != nil {
			t.Errorf("the code %q gives the cause %v, want none", code, err)
		}
	}
}

func TestUnknownOutcomeTakesPrecedenceOverOtherCauses(t *testing.T) {
	for _, other := range append(cause.All(), cause.FromHTTPStatus(502)) {
		outer := other.Attach(cause.OutcomeUnknown.Errorf("write"))
		inner := cause.OutcomeUnknown.Attach(other.Errorf("write: %w", syscall.ENOSPC))
		if cause.Of(outer) != cause.OutcomeUnknown || cause.Of(inner) != cause.OutcomeUnknown {
			t.Errorf("%s hides that the outcome is unknown", string(other))
		}
	}
}

func TestRemoteErrorIsNotMistakenForLocalOne(t *testing.T) {
	flatten := func(err error) error {
		inner := registry.Errorf(registry.Unavailable, "%v", fmt.Errorf("ask: %w", err))
		return cause.Timeout.Errorf("%v", grant.Errorf(grant.Paused, "%v", inner))
	}

	remote := cause.AttachRemoteCode("permission-denied", errors.New("permission denied"))
	for _, err := range []error{remote, flatten(remote)} {
		if cause.Of(err) != cause.PermissionDenied || cause.IsLocalOSError(err) {
			t.Errorf("a remote refusal has the cause %q, and IsLocalOSError is %v", cause.Of(err), cause.IsLocalOSError(err))
		}
	}
	for _, err := range []error{syscall.EACCES, flatten(syscall.EACCES), errors.Join(remote, syscall.EACCES)} {
		if !cause.IsLocalOSError(err) {
			t.Errorf("IsLocalOSError is false for this machine's %q", err)
		}
	}
}
