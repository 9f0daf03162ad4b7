// Package passportcmd implements "dcann passport", "dcann strand", "dcann sign" and "dcann submit".
package passportcmd
