// Package verifycmd has dcann resolve, prove, verify, trust, watch and health.
package verifycmd
