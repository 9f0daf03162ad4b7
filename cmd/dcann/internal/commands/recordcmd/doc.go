// Package recordcmd implements the commands that passports and organisations share: history, check, deactivate and erase.
package recordcmd
