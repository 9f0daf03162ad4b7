// Package gate is the gate of a vault: an http.Handler that keeps grants, and lets through exactly what they
// allow (DESIGN 7). Package registry/vault has its routes and a client. The command dcann gate runs it.
//
// A gate keeps its state in a storage.Rows. Files lie in a storage.Blobs, or in a vault behind the gate. Several
// gates of one provider may share both: a gate keeps nothing in memory that a request depends on, except
// proved records, and endings that the store has failed to take.
//
// A Gate is assembled from parts, in gate.go. Each line below is one part. A file uses only what is declared on
// its own line and on later lines. TestCallsGoDownwards checks the code against this list.
//
//	gate.go admin.go                    Gate: the exported methods
//	startup_check.go                            the checks that the stores are the gate's own
//	health.go                           storeHealth: warnings about database, bucket and upstream
//	router.go                           router: routes, rate limit and refusals
//	handlers.go token.go                handlers: parse and reply, for the routes below dcann/
//	data.go transfer.go                 dataHandlers: the same, for files and folders
//	call.go                             call: one request and its answer
//	backup.go restore.go                the backup format
//	sweep.go                            upkeep: runs scheduled work
//	scrub.go                            scrub: checks all files
//	places.go places_admin.go           placeSet: places and their disclosures
//	moves.go                            moveSet: the state of moves between vaults
//	customers.go                        Customers: lists, blocks and erases customers
//	accept.go                           acceptor: acceptances of public strands
//	files.go                            fileSet: finds files, and appends under a grant
//	backend.go backend_blob.go backend_upstream.go unicode_names.go shapes.go    contents: its own files or an upstream's, and what shapes show
//	revisions.go                        the order of the versions that the gate has written to an upstream
//	orphans.go                          orphanSet: blobs and folders that no row names
//	upstream_check.go origin.go                upstreamFolders: notices a wrong upstream; origin: names that trace to a customer
//	damage.go                           damages: checks of blobs, and the list of damaged files
//	upload.go monitor.go                uploads: limits and checks during a transfer
//	replay.go replay_history.go            replay: applies a journal to a store
//	erase.go retention.go               erasure: removes a customer's rows; retention: removes old grants
//	trash.go                            trash: what was deleted and can be brought back
//	departures.go                       when a customer has left
//	invitations.go                      invitationSet: invitations, and who may get a place
//	meter.go                            meter: counts each customer's traffic
//	quota.go                            a customer's profile and quota
//	grants.go revoke.go                 grantSet: deposits and revocations
//	format.go                           storeFormat: when the store may hold grants with shapes or subscribe
//	news.go                             newsFeed: counts changes, and lists them with receipts
//	notices.go                          notifier: posts notices to companies
//	tokens.go client.go                 tokens: issues tokens, and authenticates clients
//	access.go                           access: gathers the facts for grant.Check
//	bearer.go                           the token format
//	receipts.go                         receiptLog: signs and lists receipts
//	provider.go                         provider: the provider's record and key
//	parties.go                          parties: proved records of holders and grantees
//	guard.go rollback.go clean_stop.go      guard: journals each act, and notices a store that has gone back
//	grant_ending.go                          how an ending changes rows
//	subscriptions.go                    how a change of a file marks the grants that show it
//	journal.go journal_entry.go stamps.go marker.go    journal: the file of acts; stamps: what the gate has seen committed
//	rows.go target.go jobs.go           row keys, row types and their queries
//	store.go row_cache.go checksum.go     store: typed views and updates
//	tasks.go                            tasks: gathered background work
//	config.go alias.go                   Config; a log without passports
//
// Below call.go, only contents takes an http.ResponseWriter, to stream files and listings to it.
//
// Each change of a passport's rows holds the lock of that passport. A change that writes a receipt or a count then
// takes the lock of one grantee; an erase takes that of the meter. No change takes them in the other order.
//
// A change that takes access away, or undoes that, calls rows.record, and replay.go must know how to repeat it.
package gate
