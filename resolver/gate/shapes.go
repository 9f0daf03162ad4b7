package gate

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// readShown answers a GET or HEAD under a permission with shapes. It goes by names alone. What the permission does not
// show is absent, and a listing is always the gate's own.
func readShown(w http.ResponseWriter, r *http.Request, in contents, at target, p grant.Permission) error {
	ctx := r.Context()
	if !at.folder() {
		if !p.Shows(at.name) {
			return errNoFile
		}
		exact, err := in.exact(ctx, at)
		if err != nil {
			return err
		}
		if !exact {
			return errNoFile
		}
		return in.read(w, r, at)
	}
	q, err := selectionOf(r)
	if err != nil {
		return err
	}
	var l vault.Listing
	if at.name == "" {
		l, err = listShapes(ctx, in, at, p, q)
	} else {
		l, err = listShown(ctx, in, at, p, q)
	}
	if err != nil {
		return err
	}
	return writeListing(w, l)
}

// listShown lists the files of a folder that p shows.
func listShown(ctx context.Context, in contents, at target, p grant.Permission, q selection) (vault.Listing, error) {
	if !slices.Contains(p.Shapes, strings.TrimSuffix(at.name, "/")) {
		return vault.Listing{}, nil
	}
	if exact, err := in.exact(ctx, at); err != nil || !exact {
		return vault.Listing{}, err
	}
	q.after = max(q.after, p.Since) // skips the earlier months; "current" sorts after all months
	q.shows = func(name string) bool { return p.Shows(at.name + name) }
	l, err := in.list(ctx, at, q)
	l.Omitted = 0
	return l, err
}

// listShapes lists the place itself. A shape's folder is there only if p shows a file in it, or else the listing would
// tell of earlier months.
func listShapes(ctx context.Context, in contents, at target, p grant.Permission, q selection) (l vault.Listing, _ error) {
	for _, shape := range p.Shapes {
		at.name = shape + "/"
		if !q.has(at.name) {
			continue
		}
		first, err := listShown(ctx, in, at, p, selection{most: 1})
		if err != nil {
			return l, err
		}
		if len(first.Items) > 0 {
			l.Items = append(l.Items, vault.Item{Name: at.name})
		}
	}
	slices.SortFunc(l.Items, func(a, b vault.Item) int { return strings.Compare(a.Name, b.Name) })
	return l, nil
}

// recordsName returns a new name for appended records, by the shape and month in the request's query. It returns "" if
// neither the query nor the permission has a shape.
func recordsName(query url.Values, p grant.Permission) (string, error) {
	shape := query.Get("shape")
	month := query.Get("month")
	name := shape + "/" + month + ".added-" + randomName() + ".ndjson"
	switch {
	case len(p.Shapes) == 0 && !query.Has("shape") && !query.Has("month"):
		return "", nil
	case !registry.ValidLabel(shape) || !grant.ValidMonth(month):
		return "", grant.Errorf(vault.Invalid, "the query parameter 'shape' (%.40q) or 'month' (%.16q) is missing or invalid: "+
			"expected a query such as ?shape=purchase&month=2026-03",
			shape, month)
	case len(p.Shapes) > 0 && !slices.Contains(p.Shapes, shape):
		return "", grant.Errorf(grant.OutsideGrant, "the grant is for the shapes %v, and not for %s", p.Shapes, shape)
	case !p.Shows(name):
		return "", grant.Errorf(grant.OutsideGrant, "the grant covers records from the month %s on, and %s is earlier",
			p.Since, month)
	}
	return name, nil
}
