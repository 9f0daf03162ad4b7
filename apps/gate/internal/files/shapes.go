package files

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// This file enforces grants that are limited to shapes and months. A shape is a type of record, such as "purchase". In a strand's
// folder, each shape has a subfolder, with file names such as purchase/2026-03.shop.ndjson (month and source) or
// purchase/current.ndjson. The gate therefore filters by name, and never reads content. Permission.Shows reports whether a grant
// covers a name.

// ServeOnlyGrantedShapes serves a GET or HEAD under a grant that is limited to certain shapes (record types). Files outside the
// permission appear not to exist. A listing is always in the gate's own format, because an upstream's listing cannot be
// filtered.
func ServeOnlyGrantedShapes(w http.ResponseWriter, r *http.Request, backend Backend, target rows.FileLocation,
	permission grant.Permission) error {
	ctx := r.Context()
	if !target.IsFolder() {
		if !permission.Shows(target.Name) {
			return rows.ErrNoFile
		}
		// Check the exact name, because a storage server that ignores case could serve a file that the permission does not cover.
		exact, err := backend.hasExactName(ctx, target)
		if err != nil {
			return err
		}
		if !exact {
			return rows.ErrNoFile
		}
		return backend.Read(w, r, target)
	}

	q, err := parseListQuery(r)
	if err != nil {
		return err
	}

	var l vault.Listing
	if target.Name == "" {
		l, err = listShapes(ctx, backend, target, permission, q)
	} else {
		l, err = listShapeFolder(ctx, backend, target, permission, q)
	}
	if err != nil {
		return err
	}
	return writeListing(w, l)
}

// listShapeFolder lists the files in a shape's folder that p covers.
func listShapeFolder(ctx context.Context, backend Backend, at rows.FileLocation, p grant.Permission,
	q listQuery) (vault.Listing, error) {
	if !slices.Contains(p.Shapes, strings.TrimSuffix(at.Name, "/")) {
		return vault.Listing{}, nil
	}
	if exact, err := backend.hasExactName(ctx, at); err != nil || !exact {
		return vault.Listing{}, err
	}

	// Start at the first month that p covers. current.ndjson is still listed, because it sorts after all months.
	q.after = max(q.after, p.Since)
	q.filter = func(name string) bool { return p.Shows(at.Name + name) }
	l, err := backend.list(ctx, at, q)
	l.Omitted = 0 // the count would reveal files that p does not cover
	return l, err
}

// listShapes lists the top level of a strand's folder. It includes a shape's subfolder only if p covers a file in that subfolder.
// Otherwise the listing would reveal the existence of records from earlier months.
func listShapes(ctx context.Context, backend Backend, at rows.FileLocation, p grant.Permission,
	q listQuery) (l vault.Listing, _ error) {
	for _, shape := range p.Shapes {
		at.Name = shape + "/"
		if !q.matches(at.Name) {
			continue
		}

		first, err := listShapeFolder(ctx, backend, at, p, listQuery{limit: 1})
		if err != nil {
			return l, err
		}
		if len(first.Items) > 0 {
			l.Items = append(l.Items, vault.Item{Name: at.Name})
		}
	}

	slices.SortFunc(l.Items, func(a, b vault.Item) int { return strings.Compare(a.Name, b.Name) })
	return l, nil
}

// GenerateAppendedFileName returns a new file name for appended records, built from the shape (record type) and month in the
// request's query. It returns "" if neither the query nor the grant has a shape.
func GenerateAppendedFileName(query url.Values, permission grant.Permission) (string, error) {
	shape := query.Get("shape")
	month := query.Get("month")
	name := shape + "/" + month + ".added-" + rows.RandomName() + ".ndjson"

	switch {
	case len(permission.Shapes) == 0 && !query.Has("shape") && !query.Has("month"):
		return "", nil
	case !registry.ValidLabel(shape) || !grant.ValidMonth(month):
		return "", grant.Errorf(vault.Invalid, "the query parameter 'shape' (%.40q) or 'month' (%.16q) is missing or invalid: "+
			"expected a query such as ?shape=purchase&month=2026-03",
			shape, month)
	case len(permission.Shapes) > 0 && !slices.Contains(permission.Shapes, shape):
		return "", grant.Errorf(grant.OutsideGrant, "the grant is for the shapes %v, and not for %s", permission.Shapes, shape)
	case !permission.Shows(name):
		return "", grant.Errorf(grant.OutsideGrant, "the grant covers records from the month %s on, and %s is earlier",
			permission.Since, month)
	}
	return name, nil
}
