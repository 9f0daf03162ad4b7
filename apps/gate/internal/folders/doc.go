// Package folders creates, moves and removes places. A place is the folder of one strand of a holder. Start reading at Set.
package folders
