// Package passportcmd implements dcann passport, strand, sign and submit.
package passportcmd
