// Package places creates, moves and removes places. A place is the folder of one strand of a holder. Start reading at Set.
//
// A file uses only what is declared on its own line and on later lines:
//
//	places.go admin.go     Set: places and their disclosures
//	moves.go               Moves: the state of moves between vaults
//	accept.go reaccept.go  Acceptor: acceptances of public strands
package places
