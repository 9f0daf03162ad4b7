package login

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/shape"
)

// Scope defines the access that one OAuth scope name requests.
type Scope struct {
	// Actions defaults to read, unless the scope has only identity links. The classes of Shapes are added to Class. Since is
	// ignored; use Months instead.
	grant.Permission

	// Months is how many months of records the scope covers before the current month. Zero means all months.
	Months int
	Life   registry.Days
	Links  []grant.LinkAsk
}

// Scopes holds a connector's scopes by name, without "openid". The scopes "profile", "email" and "address" implicitly
// include their shape from ShapesByStandardScope.
type Scopes map[string]Scope

// ShapesByStandardScope maps the standard OpenID Connect scopes to shapes.
var ShapesByStandardScope = map[string]string{"profile": "name", "email": "email", "address": "address"}

// BuildGrantRequest combines the named scopes into one grant request. The request has the actions, classes, shapes and links of
// all the scopes. It takes the longest history and the shortest lifetime among them. It is an error if the scopes conflict, for
// example in purpose or terms. The result is empty for "openid" alone.
func (s Scopes) BuildGrantRequest(scopeNames []string, now time.Time) (ask grant.Ask, _ error) {
	var first, firstWithData string
	var months []int
	for _, name := range scopeNames {
		if name == "openid" {
			continue
		}
		scope, err := s.complete(name)
		if err != nil {
			return ask, fmt.Errorf("scope %.40s: %w", name, err)
		}

		if first == "" {
			first = name
			ask.Permission = promises(scope.Permission)
			ask.Life = scope.Life
		}
		if !promises(ask.Permission).Equal(promises(scope.Permission)) {
			return ask, apart(first, name, "differ in purpose, retention, onward, terms or consideration")
		}
		if len(scope.Class) > 0 {
			switch {
			case firstWithData == "":
				firstWithData = name
				ask.Frequency = scope.Frequency
			case ask.Frequency != scope.Frequency:
				return ask, apart(firstWithData, name, "differ in frequency")
			case (len(ask.Shapes) == 0) != (len(scope.Shapes) == 0): // a shape filter would hide the other scope's files
				return ask, apart(firstWithData, name, "mix shapes with whole classes")
			}
		}

		if slices.ContainsFunc(scope.Shapes, dated) {
			months = append(months, scope.Months)
		}
		ask.Life = min(ask.Life, scope.Life)
		ask.Actions = union(ask.Actions, scope.Actions)
		ask.Class = union(ask.Class, scope.Class)
		ask.Shapes = union(ask.Shapes, scope.Shapes)
		for _, link := range scope.Links {
			switch i := slices.IndexFunc(ask.Links, func(l grant.LinkAsk) bool { return l.Kind == link.Kind }); {
			case i < 0:
				ask.Links = append(ask.Links, link)
			case !reflect.DeepEqual(ask.Links[i], link):
				return ask, fmt.Errorf("the scopes ask for the identity link %s with conflicting requirements: "+
					"ask for them in separate logins", link.Kind)
			}
		}
	}

	if len(months) > 0 && slices.Min(months) > 0 {
		year, month, _ := now.UTC().Date()
		ask.Since = time.Date(year, month-time.Month(slices.Max(months)), 1, 0, 0, 0, 0, time.UTC).Format("2006-01")
	}
	return ask, nil
}

// complete returns the named scope with its defaults filled in.
func (s Scopes) complete(name string) (Scope, error) {
	scope, ok := s[name]
	if !ok {
		return scope, errors.New("the connector's settings do not define the scope")
	}

	if own, ok := ShapesByStandardScope[name]; ok {
		scope.Shapes = union(scope.Shapes, []string{own})
	}
	for _, name := range scope.Shapes {
		sh, ok := shape.Find(name)
		if !ok {
			return scope, fmt.Errorf("there is no shape %.40q: dcann shape list shows the known shapes (record formats)", name)
		}
		scope.Class = union(scope.Class, []string{sh.Class})
	}

	switch {
	case len(scope.Class) == 0 && len(scope.Links) == 0:
		return scope, errors.New("the scope asks for nothing: give it shapes, classes or links")
	case scope.Life == 0:
		return scope, errors.New("the setting 'life' is missing: say how long a permission lasts, such as P90D for 90 days")
	case scope.Months < 0 || scope.Months > 1200:
		return scope, fmt.Errorf("the scope's setting 'months' is %d: expected 1 to 1200, or 0 for all months", scope.Months)
	case len(scope.Class) > 0 && len(scope.Actions) == 0:
		scope.Actions = []grant.Action{grant.Read}
	}
	return scope, nil
}

func promises(p grant.Permission) grant.Permission {
	return grant.Permission{Purpose: p.Purpose, Retention: p.Retention, Onward: p.Onward, Terms: p.Terms,
		Consideration: p.Consideration}
}

func apart(a, b, why string) error {
	return fmt.Errorf("the scopes %s and %s %s: ask for them in separate logins", a, b, why)
}

func dated(name string) bool {
	sh, _ := shape.Find(name)
	return sh.Dated
}

// union returns the sorted union of a and b, or nil if it is empty.
func union[T cmp.Ordered](a, b []T) []T {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b))))
}
