package holder

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/wallet"
)

func hour(n int) time.Time { return time.Date(2026, 1, 1, n, 0, 0, 0, time.UTC) }

// deletedVersion returns a deleted version of the file "f", which was stored and deleted at the given times.
func deletedVersion(id string, stored, deleted time.Time) TrashItem {
	return TrashItem{Deleted: vault.Deleted{ID: id, Name: "f", Stored: stored, Deleted: deleted}}
}

// Each case restores a folder to its state at 12:00.
func TestPointInTimeRestoreChoosesRightVersion(t *testing.T) {
	for _, tt := range []struct {
		name        string
		present     []vault.Item
		deleted     []TrashItem
		wantIDs     []string
		wantWarning string
	}{
		{
			name:    "overwritten before and after",
			present: []vault.Item{{Name: "f", Stored: hour(14)}},
			deleted: []TrashItem{
				deletedVersion("first", hour(9), hour(11)),
				deletedVersion("second", hour(11), hour(13)),
				deletedVersion("third", hour(13), hour(14)),
			},
			wantIDs: []string{"second"},
		},
		{
			name:    "overwritten by a backdated file",
			present: []vault.Item{{Name: "f", Stored: hour(13), Modified: hour(10)}},
			deleted: []TrashItem{deletedVersion("first", hour(9), hour(13))},
			wantIDs: []string{"first"},
		},
		{
			name:    "an older copy was deleted afterwards",
			present: []vault.Item{{Name: "f", Stored: hour(11)}},
			deleted: []TrashItem{deletedVersion("first", hour(9), hour(13))},
		},
		{
			name:    "deleted before",
			deleted: []TrashItem{deletedVersion("first", hour(9), hour(11))},
		},
		{
			name:        "created afterwards",
			present:     []vault.Item{{Name: "f", Stored: hour(13)}},
			wantWarning: "it was left unchanged",
		},
		{
			name:        "created and deleted afterwards",
			deleted:     []TrashItem{deletedVersion("first", hour(13), hour(14))},
			wantWarning: "it stays deleted",
		},
		{
			name: "an older gate gives no time of storing",
			deleted: []TrashItem{
				deletedVersion("first", time.Time{}, hour(13)),
				deletedVersion("second", time.Time{}, hour(14)),
			},
			wantIDs: []string{"first"},
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			var warning string
			say := func(format string, args ...any) { warning += fmt.Sprintf(format, args...) }
			trash := &Trash{device: &Device{Wallet: &wallet.Wallet{Say: say}}}

			// Add a file that was stored before 12:00. Without one, the strand would seem to have moved to this vault after
			// 12:00.
			files := append(tt.present, vault.Item{Name: "old", Stored: hour(1)})
			chosen := trash.chooseAt(t.Context(), registry.Strand{}, UndeleteSelection{At: hour(12)}, tt.deleted, files)

			var ids []string
			for _, d := range chosen {
				ids = append(ids, d.ID)
			}
			if !slices.Equal(ids, tt.wantIDs) {
				t.Errorf("restores the versions %q, want %q", ids, tt.wantIDs)
			}

			unwanted := tt.wantWarning == "" && warning != ""
			if unwanted || !strings.Contains(warning, tt.wantWarning) {
				t.Errorf("warns %q, want %q", warning, tt.wantWarning)
			}
		})
	}
}
