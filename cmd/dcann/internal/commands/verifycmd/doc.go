// Package verifycmd implements dcann resolve, prove, verify, trust, watch and health.
package verifycmd
