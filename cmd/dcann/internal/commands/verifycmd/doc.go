// Package verifycmd implements the commands "resolve", "prove", "verify", "trust", "watch" and "health".
package verifycmd
