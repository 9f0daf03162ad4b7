// Package orgcmd has dcann org and attest, and a provider's strand accept and withdraw.
package orgcmd
