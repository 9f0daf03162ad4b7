package clitest

import "testing"

// TestPassportMovesSurviveRandomRegistryRestores plays a random mix of moves, returns, key changes, backups and restores in three
// countries. After each restore, the holder repairs the loss as the manual describes. Every reader must then find the holder's
// current keys, whether the reader is new or last resolved the passport at an earlier step. A move must be refused if and only if
// a restore has left the destination with entries that differ from the passport's history. The e2e tests add more runs, and SEED
// selects different ones.
//
// The runs exclude these situations, which the holder cannot always repair:
//   - The passport was created after the recovery point.
//   - A restore happens after a transfer is signed, but before the passport arrives in the new country.
//   - A country loses the entry that closed the passport after a transfer, and also loses the passport's return.
//   - A country loses the passport's move into that country, and the previous country has since purged the passport or received
//     it back.
//   - A second restore loses a change that was made before the first restore was repaired.
//     TestMoveIsRepeatableAfterBothCountriesAreRestored covers one such case.
//   - The holder has replaced the strongest key since the backup, or uses a wallet that has not seen the last change.
//   - The holder repairs with a weaker key. That works only for readers who last saw the backup's keys or the current keys.
func TestPassportMovesSurviveRandomRegistryRestores(t *testing.T) { runJourney(t, 0) }
