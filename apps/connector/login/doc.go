// Package login is the connector's OpenID Connect provider (docs/apps/connector.md, "Login"). It implements the
// authorization code flow with zitadel/oidc.
//
//	/authorize  checks the application's request, encrypts it into a cookie, and shows the wallets  authorize.go
//	/wallet     sends the browser to the chosen wallet, with a signed request                       authorize.go
//	/answer     verifies the wallet's response, admits the customer, and returns a code             answer.go
//	/token      redeems the code; it and /userinfo read the claims from the customer's vault        token.go
//
// A login's state is carried encrypted, first in its cookie and then in its code. An abandoned login therefore writes
// nothing, and this package stores no passports. Its rows (rows.go) hold only the keys and the outcome of each answered
// login.
package login
