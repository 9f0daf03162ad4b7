// Package gate is the access control of a vault: an http.Handler that stores grants, and lets through exactly what they
// allow (registry/DESIGN.md, section 7). Package registry/vault has its routes and a client. The command dcann gate runs it.
//
// A gate keeps its state in a storage.Rows. Files are in a storage.Blobs, or at an upstream: an existing storage server
// behind the gate. Several gates of one provider may share both. A gate keeps nothing in memory that a request depends on,
// except proved records, and revocations that the store has failed to save.
//
// # Terms
//
//   - The holder owns a passport and its data. The grantee is the company that a grant is for. The provider runs the gate.
//   - A place is the folder of one strand of a holder.
//   - To deposit a grant is to upload it to the gate. Its ending is its revocation or replacement.
//   - The journal is a file of revocations, deletions and blocks. It repairs a rollback, in which the store loses commits.
//
// # Layout
//
// gate.go assembles a Gate from its components. Each line below is one layer. A file uses only what is declared on
// its own line and on later lines. TestCallsGoDownwards checks the code against this list.
//
//	gate.go admin.go background.go backup_history.go    Gate: the exported methods
//	startup_check.go                    checks that the stores are the gate's own
//	health.go backlog.go                warnings about the stores, and the progress of background work
//	router.go                           router: routes, rate limit and error responses
//	handlers.go token.go                handlers: parse and reply, for the routes below dcann/
//	data.go transfer.go                 dataHandlers: the same, for files and folders
//	call.go                             call: one request and its response
//	backup.go restore.go restore_blobs.go restore_journals.go restore_report.go    the backup format
//	sweep.go                            maintenance: runs scheduled jobs
//	scrub.go scrub_schedule.go          scrub: checks all files
//	places.go places_admin.go           placeSet: places and their disclosures
//	moves.go                            moveSet: the state of moves between vaults
//	customers.go customers_erase.go     Customers: lists, blocks and erases customers
//	erase_cleanup.go erase_orphans.go   eraseCleanup: searches for the remains of erased customers
//	accept.go reaccept.go               acceptor: acceptances of public strands
//	files.go                            fileSet: finds files, and appends under a grant
//	backend.go backend_blob.go backend_upstream.go unicode_names.go shapes.go    fileBackend: where the files are
//	revisions.go                        numbers the versions that the gate writes to an upstream
//	orphans.go                          orphanSet: blobs and folders that no row refers to
//	ownership.go bucket_mark.go         ownership: keeps a copy from deleting the original's files
//	upstream_check.go origin.go         upstreamFolders: detects a wrong upstream; nameOrigin: traces a blob to its customer
//	damage.go                           damageTracker: checks of blobs, and the list of damaged files
//	upload.go monitor.go                uploads: limits and checks during a transfer
//	replay.go replay_history.go replay_match.go spool.go    replay: applies a journal to a store
//	erase.go retention.go               erasure: removes a customer's rows; retention: removes old grants
//	trash.go                            trash: deleted files and places that can be undeleted
//	departures.go                       tracks when customers have left
//	invitations.go                      invitationSet: invitations, and the admission of new customers
//	meter.go                            meter: counts each customer's traffic
//	quota.go                            a customer's profile and quota
//	grants.go revoke.go                 grantSet: deposits and revocations
//	format.go                           storeFormat: the store's format version, which gates newer features
//	news.go                             newsFeed: counts file changes, and lists them with receipts
//	notices.go                          notifier: posts notices to companies
//	tokens.go client.go                 tokens: issues tokens, and authenticates clients
//	token_secrets.go                    tokenSecrets: renews and ends the keys of tokens
//	access.go                           accessChecker: gathers the facts for grant.Check
//	bearer.go                           the token format
//	receipts.go                         receiptLog: signs and lists receipts
//	issuers.go                          issuerSet: the gate's URL, and its former one after a move
//	provider.go provider_url.go         provider: the provider's record and key
//	parties.go parties_failures.go parties_restore.go    partyResolver: proved records of holders and grantees
//	guard.go rollback.go catch_up.go clean_stop.go    rollbackGuard: writes the journal, and detects and repairs a rollback
//	owners.go                           the list of the gates whose jobs may delete files
//	grant_ending.go                     applies a revocation or replacement to the rows
//	subscriptions.go                    marks a file change for the grants that cover the file
//	journal.go journal_entry.go journal_position.go stamps.go marker.go    the journal; stamps: what the gate has seen committed
//	pass.go                             pass: paced work that walks a whole store
//	rows.go target.go jobs.go           row keys, row types and their queries
//	store.go row_cache.go checksum.go   store: typed views and updates
//	tasks.go                            taskQueue: coalesced background tasks
//	config.go alias.go                  Config; aliases, which keep passports out of the log and the journal
//
// Below call.go, only a fileBackend takes an http.ResponseWriter, to stream files and listings to it.
//
// Each change to a passport's rows holds that passport's lock. A change that writes a receipt or a count then
// takes the lock of one grantee, and an erase takes the meter's lock. No change takes these locks in the other order.
//
// A change that takes access away, or undoes such a change, calls recordEntry, and replay.go must be able to repeat it.
package gate
