// Package login is the connector's OpenID Connect provider (docs/apps/connector.md, "Login"): the code flow, on
// zitadel/oidc.
//
//	/authorize  checks the application's request, seals it into a cookie, and shows the wallets    authorize.go
//	/wallet     sends the browser to the chosen wallet, with a signed request                       authorize.go
//	/answer     verifies the wallet's answer, admits the customer, and returns a code               answer.go
//	/token      redeems the code; it and /userinfo read the claims from her vault                   token.go
//
// A login travels encrypted, first in its cookie and then in its code. So a login that nobody answers writes nothing, and
// this package stores no passport. Its rows (rows.go) are the keys, and one word for each answered login.
package login
