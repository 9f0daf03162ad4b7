// Package proving finds the trust file or root zone of a command, and resolves records with proof.
package proving
