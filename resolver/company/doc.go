// Package company requests grants from passport holders, and uses them. It does not depend on a storage engine, Raft or a web
// server.
//
//	request, err := c.Request(ctx, ask, time.Hour)       // keep it in the session; redirect to request.Link(wallet)
//	access, err := c.Accept(ctx, request, r.URL.Query()) // at the redirect URI; store access.Grant().Text()
//	answer, err := access.Client().Get(access.Locations()[0] + "2026.json")
//	for file, err := range access.Records(ctx, "purchase", company.Months{From: "2026-01"}) { … }
//	access, err = c.Resume(ctx, stored)                  // on another day
//	status, err := c.Status(ctx, stored)                 // daily; delete the data once status.State is Ended
//
// Neither the browser nor the vault is trusted. The vault's address comes from the verified registry record of an active
// provider. A grant is accepted if it matches the request, and is signed by a key in its passport's verified record. When the
// holder renews a grant or moves to another vault, an Access switches to the replacement grant, called the successor.
//
// A rejection is returned as a *grant.Error. errors.Is matches its reason, such as grant.Revoked or Denied, and vault.Temporary
// reports whether to retry. Start reading at request.go.
package company
