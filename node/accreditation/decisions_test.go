package accreditation

import (
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
)

// applicationOf returns the pending application of a new company. An epoch above 0 means that the company was accredited before.
func applicationOf(t *testing.T, name string, epoch uint64) *Application {
	key := testkit.Key()
	op, err := registry.Content{Act: registry.Create, Country: "xz", Iat: 1, Record: &registry.Record{
		Kind: registry.Organisation, Rotation: []jws.Multikey{key.Public().Multikey()}, Name: name, Jurisdiction: "xz",
		Roles: []registry.Role{registry.RoleRecipient}}}.Sign(key)
	if err != nil {
		t.Fatal(err)
	}
	return &Application{Head: op, Accreditation: wire.AccreditationStatus{Status: registry.OrgPending, Epoch: epoch}}
}

// signingPrompt returns what "dcann sign" prints for decisions.
func signingPrompt(t *testing.T, decisions ...Decision) string {
	f, err := ParseDecisionFile("file", (&DecisionFile{V: fileVersion, Type: fileType, Decisions: decisions}).Bytes())
	if err != nil {
		t.Fatal(err)
	}
	return outbound.RedactURLsInText(strings.Join(f.Describe(), "\n"))
}

// The prompt of "dcann sign" must show the signer what each approval means.
func TestSigningPromptShowsDetailsAndWarnings(t *testing.T) {
	renamed := applicationOf(t, "Buyer", 1)
	renamed.accredited = applicationOf(t, "Seller", 1).Head.Record
	active := applicationOf(t, "Shop", 1)
	active.Accreditation.Status = registry.OrgActive
	active.records = []*registry.Record{active.Head.Record}
	active.unknown = io.EOF // any error means that the last accredited record could not be fetched
	reasoned := applicationOf(t, "Shop", 0).NewDecision(Approved, 0, nil)
	reasoned.Reason = "see https://certified@state.example"
	declined := applicationOf(t, "Shop", 0).NewDecision(Declined, 0, nil)
	declined.Public = true

	// Each key must appear in the prompt for its decision. NewDecision takes a verdict, an epoch (0 for unchanged) and warnings.
	for want, d := range map[string]Decision{
		// Text that looks like credentials in a URL must not be redacted.
		"Sparkasse@": applicationOf(t, "Shop http://Sparkasse@", 0).NewDecision(Approved, 0, nil),
		"certified@": reasoned,
		// The last line says that a decline is signed too.
		"papers; 1 decline to sign as a public suspension": declined,
		// The epoch is shown, whether it is kept or set.
		"unless its epoch is 7": applicationOf(t, "Shop", 7).NewDecision(Approved, 0, nil),
		"unless its epoch is 8": applicationOf(t, "Shop", 0).NewDecision(Approved, 8, nil),
		// A new name under the old epoch gets a warning.
		"owner was declared to be the same": renamed.NewDecision(Approved, 0, nil),
		`name CHANGED, was "Seller"`:        renamed.NewDecision(Approved, 0, nil),
		"are not signed":                    renamed.NewDecision(Approved, 0, nil),
		"stays active":                      active.NewDecision(Approved, 0, nil),
		"is not known":                      active.NewDecision(Approved, 0, nil),
	} {
		if got := signingPrompt(t, d); !strings.Contains(got, want) {
			t.Errorf("expected %q in\n%s", want, got)
		}
	}
}

// Notes and warnings are not signed. However long or many they are, they must not push an approval off the signer's
// screen.
func TestLongNotesCannotHideApprovalInSigningPrompt(t *testing.T) {
	// Long texts are cut, runs of blanks are collapsed, and the declined application is printed before the approval.
	for _, blank := range []string{" ", "\u00a0", "\u3000", "\u2800", "\u3164"} {
		padded := strings.Repeat("x"+strings.Repeat(blank, 80)+"to be signed: another", 1000)
		d := applicationOf(t, "Shop", 0).NewDecision(Approved, 0, []string{padded})
		d.Note = padded
		d.Changes = []string{padded}
		got := signingPrompt(t, d, applicationOf(t, "Other", 1).NewDecision(Declined, 0, nil))
		if len(got) > 11000 || strings.Contains(got, strings.Repeat(blank, 20)) || !strings.HasPrefix(got, "not signed") {
			t.Errorf("padded with %+q, %d bytes are shown: %.300s", blank, len(got), got)
		}
	}

	// A file with too many warnings or changes is refused.
	flooded := applicationOf(t, "Shop", 0).NewDecision(Approved, 0, slices.Repeat([]string{"x"}, 1000))
	if _, err := NewDecisionFile(registry.Policy{}, []Decision{flooded}); err == nil {
		t.Error("a file with 1000 warnings is accepted")
	}

	flooded.Warnings, flooded.Changes = nil, flooded.Warnings
	if _, err := NewDecisionFile(registry.Policy{}, []Decision{flooded}); err == nil {
		t.Error("a file with 1000 changes is accepted")
	}

	// A decision lists at most 20 lines of changes: here 19 dropped uses, and one line that summarises the other 11.
	many := applicationOf(t, "Shop", 1)
	many.accredited = applicationOf(t, "Shop", 1).Head.Record
	many.accredited.Uses = make([]registry.Purpose, 30)
	if got := signingPrompt(t, many.NewDecision(Approved, 0, nil)); !strings.Contains(got, "and 11 more changes") {
		t.Errorf("30 changes are shown as\n%s\nexpected the last 11 to be summarised", got)
	}
}
