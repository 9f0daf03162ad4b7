package clitest

import "testing"

// TestMovesSurviveRestores mixes moves, returns, changes of keys, backups and restores in three countries. After each restore the
// holder repairs what was lost, as the manual says. Then new readers must find her present keys, and so must readers who last saw
// her at any earlier step. A move must be refused if, and only if, a restore has left its destination with other entries than
// the passport's history has. The second tier makes more runs, and SEED chooses others.
//
// The runs exclude these situations, which the holder cannot always repair:
//   - The passport was made after the recovery point.
//   - A restore falls between a transfer and its arrival.
//   - A country loses the closing of a transfer, and also the passport's return.
//   - A country loses an arrival, and the country that the passport came from has since purged it, or has taken it back.
//   - A second restore loses a change from before the repairs of the first. See TestMoveLostByBothCountriesIsRepeated for one.
//   - The holder has replaced her strongest key since the backup, or uses a wallet that has not seen her last change.
//   - She repairs with a weaker key. That reaches only readers who last saw the keys of the backup, or her present ones.
func TestMovesSurviveRestores(t *testing.T) { runJourney(t, 0) }
