// Package company requests grants from passport holders, and uses them. It brings no storage engine, Raft or
// web server with it.
//
//	request, err := c.Request(ctx, ask, time.Hour)       // keep it in the session; redirect to request.Link(wallet)
//	access, err := c.Accept(ctx, request, r.URL.Query()) // at the redirect URI; store access.Grant().Text()
//	answer, err := access.Client().Get(access.Locations()[0] + "2026.json")
//	for file, err := range access.Records(ctx, "purchase", company.Months{From: "2026-01"}) { … }
//	access, err = c.Resume(ctx, stored)                  // on another day
//	status, err := c.Status(ctx, stored)                 // daily; delete the data once status.State is Ended
//
// Neither the browser nor the vault is trusted. The vault's address comes from the proved record of an active provider.
// A grant is accepted if a proved key of its passport has signed it, and it matches the request. When the holder
// renews a grant or moves to another vault, an Access switches to the successor.
//
// A refusal is a *grant.Error. errors.Is finds its reason, such as grant.Revoked or Denied, and vault.Temporary says
// whether to try again. Start reading at request.go.
package company
