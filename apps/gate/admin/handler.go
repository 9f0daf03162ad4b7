package admin

import (
	"context"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/internal/adminrpc"
	"github.com/dcann/dcann/internal/backups/lastbackup"
	"github.com/dcann/dcann/internal/httpservice"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// Handler serves the admin calls. It does no authentication: any process that can open the admin socket may make every call.
func Handler(g *gate.Gate, backup *BackupService) http.Handler {
	mux := http.NewServeMux()
	route := func(path string, do func(context.Context, Request, http.ResponseWriter) error) {
		mux.Handle("POST "+path, handleCall(func(r *http.Request, c Request, w http.ResponseWriter) error { return do(r.Context(), c, w) }))
	}
	reply := func(path string, do func(context.Context, Request) (any, error)) {
		route(path, func(ctx context.Context, c Request, w http.ResponseWriter) error {
			result, err := do(ctx, c)
			if err != nil {
				return err
			}
			return adminrpc.WriteResult(w, result)
		})
	}
	change := func(path string, do func(context.Context, Request) error) {
		reply(path, func(ctx context.Context, c Request) (any, error) { return c, do(ctx, c) })
	}

	customerRoutes(g.CustomerManager(), reply)
	reply(PathAddFolder, func(ctx context.Context, c Request) (any, error) {
		p, err := g.AssignFolder(ctx, c.Passport, c.ID, c.Path)
		if p.Folder == p.Path {
			p.Path = c.Path
			p.Folder = ""
		}
		return AddFolderResponse{c.Passport, c.ID, p.Path, p.Folder, p.Warning}, err
	})
	reply(PathOrphans, func(ctx context.Context, c Request) (any, error) { return findOrphans(ctx, g, c) })
	change(PathRemoveFolder, func(ctx context.Context, c Request) error {
		if c.KeepFiles {
			return g.UnassignFolder(ctx, c.Path)
		}
		return g.RemoveFolder(ctx, c.Path)
	})
	change(PathBlock, func(ctx context.Context, c Request) error { return g.SetCustomerBlocked(ctx, c.Passport, c.Blocked) })
	change(PathRemoveFile, func(ctx context.Context, c Request) error { return g.RemoveFile(ctx, c.Path) })
	change(PathPromote, func(ctx context.Context, _ Request) error { return g.PromoteRestoredStore(ctx) })
	change(PathRotateSecret, func(ctx context.Context, _ Request) error { return g.RotateTokenSecret(ctx) })

	route(PathCustomers, func(ctx context.Context, c Request, w http.ResponseWriter) error {
		return listCustomers(ctx, g.CustomerManager(), c, w)
	})
	route(PathInvitations, func(ctx context.Context, _ Request, w http.ResponseWriter) error {
		return writeArray(w, func(write func(gate.Invitation) error) error { return g.CustomerManager().EachInvitation(ctx, write) })
	})
	route(PathFolders, func(ctx context.Context, c Request, w http.ResponseWriter) error {
		return g.EachFolder(ctx, gate.FolderFilter{Passport: c.Passport, Gone: c.Gone}, func(p gate.FolderInfo) error {
			line, err := json.Marshal(p)
			if err == nil {
				_, err = w.Write(append(line, '\n'))
			}
			return err
		})
	})
	route(PathDamagedFiles, func(ctx context.Context, c Request, w http.ResponseWriter) error {
		return listDamaged(ctx, g, c.Scrub, w)
	})

	route(PathBackup, backup.serveBackup)
	mux.Handle("POST "+PathBackup+lastbackup.RollbackCheckPath, handleCall(backup.serveCompare))
	change(PathBackupDone, func(context.Context, Request) error { return backup.lastBackup.Set(time.Now()) })
	reply(PathJournal, backup.describeJournal)
	change(PathJournalDone, func(context.Context, Request) error { return backup.lastJournal.Set(time.Now()) })
	return mux
}

// writeArray streams a JSON array to w. The callback "each" must call its argument once for every element.
func writeArray[V any](w io.Writer, each func(write func(V) error) error) error {
	out := jsontext.NewEncoder(w)
	if err := out.WriteToken(jsontext.BeginArray); err != nil {
		return err
	}
	if err := each(func(v V) error { return json.MarshalEncode(out, v) }); err != nil {
		return err
	}
	return out.WriteToken(jsontext.EndArray)
}

// logged returns a copy of c for the server log. It omits anything that identifies a customer or a file, because the server log
// is kept after an erasure.
func (c Request) logged(route string) Request {
	if c.Passport != "" {
		c.Passport = registry.ID(gate.PassportAlias(c.Passport))
	}
	if c.After != "" {
		c.After = registry.ID(gate.PassportAlias(c.After))
	}
	if route == PathRemoveFile || !strings.HasPrefix(c.Path, "s/") || !registry.ValidPath(c.Path) { // log only a random path
		c.Path = ""
	}
	c.Profile.Label = nil
	c.Secret = ""
	c.Folders = nil
	c.Invitations = nil
	return c
}

// handleCall returns a handler that decodes and logs a Request. The "do" callback then handles it and writes the response.
func handleCall(do func(*http.Request, Request, http.ResponseWriter) error) http.Handler {
	return adminrpc.StreamHandler(adminrpc.StallTimeout, func(w http.ResponseWriter, r *http.Request) error {
		var c Request
		const maxBody = 8 << 20 // room for a batch of invitations
		if err := json.UnmarshalRead(io.LimitReader(r.Body, maxBody), &c, json.RejectUnknownMembers(true)); err != nil {
			return grant.Errorf(vault.Invalid,
				"the gate does not understand this call: use the same version of dcann as the gate: %v", err)
		}
		arguments, _ := json.Marshal(c.logged(r.URL.Path)) // cannot fail: c was just decoded from JSON
		httpservice.AddLogAttrs(r, "arguments", fmt.Sprintf("%.500s", arguments))

		w.Header().Set("Trailer", adminrpc.ErrorTrailer)
		err := do(r, c, w)
		if reason := grant.ReasonOf(err); reason != "" {
			// Log only the reason, because the error message can contain a file name.
			httpservice.MarkRequestFailed(r, errors.New(string(reason)))
		} else if err != nil && c.Passport != "" {
			httpservice.MarkRequestFailed(r, errors.New(strings.ReplaceAll(err.Error(), string(c.Passport), gate.PassportAlias(c.Passport))))
		}
		return err
	})
}
