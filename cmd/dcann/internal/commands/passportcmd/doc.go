// Package passportcmd has dcann passport, strand, sign and submit.
package passportcmd
