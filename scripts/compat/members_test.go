//go:build e2e

package compat

import (
	"cmp"
	"fmt"
	"go/types"
	"reflect"
	"regexp"
	"strings"
)

// moves maps each exported alias of this tree to the type that it stands for, both as "package.Name".
//
// A type may move to another package if an alias stays behind. apidiff takes that for a change of everything that
// mentions the type, and does not compare the type's members.
type moves map[string]string

func movedTypes(packages map[string]*types.Package) moves {
	m := moves{}
	for path, p := range packages {
		for _, name := range p.Scope().Names() {
			alias, ok := p.Scope().Lookup(name).(*types.TypeName)
			if ok && alias.Exported() && alias.IsAlias() {
				m[path+"."+name] = short(types.Unalias(alias.Type()).String())
			}
		}
	}
	return m
}

var (
	typeChange = regexp.MustCompile(`^\S+: changed from (.+) to (.+)$`)
	typeName   = regexp.MustCompile(`(\w[\w./-]*\.)?\b[A-Z]\w*`)
	unexported = regexp.MustCompile(`[\w./-]+\.([a-z]\w*(?:$|[^\w./-]))`)
)

// resolve returns the text of a type, as package path writes it, with qualified names and without aliases.
func (m moves) resolve(path, text string) string {
	text = unexported.ReplaceAllString(short(text), "$1") // no program can name these, or their package
	return typeName.ReplaceAllStringFunc(text, func(name string) string {
		if !strings.Contains(name, ".") {
			name = path + "." + name
		}
		return cmp.Or(m[name], name)
	})
}

// explains reports whether a message of apidiff about package path is only due to moves.
func (m moves) explains(path, message string) bool {
	change := typeChange.FindStringSubmatch(message)
	return change != nil && m.resolve(path, change[1]) == m.resolve(path, change[2])
}

// changedMembers returns the fields whose names in JSON or YAML have changed, and the changes of types that moved.
func (m moves) changedMembers(before, now *types.Package) (broken []string) {
	path := short(before.Path())
	for _, name := range before.Scope().Names() {
		old, isType := before.Scope().Lookup(name).(*types.TypeName)
		current := now.Scope().Lookup(name)
		if !isType || !old.Exported() || current == nil {
			continue
		}
		subject := path + "." + name
		was, is := encodedNames(old.Type()), encodedNames(current.Type())
		if m[subject] != "" {
			m.addMembers(was, path, old.Type())
			m.addMembers(is, path, current.Type())
			if types.Comparable(old.Type()) && !types.Comparable(current.Type()) {
				broken = append(broken, subject+": old is comparable, new is not")
			}
			if types.IsInterface(old.Type()) && len(is) > len(was) {
				broken = append(broken, subject+": the interface has more methods")
			}
		}
		for member, form := range was {
			if is[member] != form {
				broken = append(broken, fmt.Sprintf("%s.%s: was %q, is %q", subject, member, form, is[member]))
			}
		}
	}
	return broken
}

// encodedNames returns the names that the tags of a struct give to its fields.
func encodedNames(t types.Type) map[string]string {
	names := map[string]string{}
	s, _ := t.Underlying().(*types.Struct)
	for i := 0; s != nil && i < s.NumFields(); i++ {
		for _, encoding := range []string{"json", "yaml"} {
			name, _, _ := strings.Cut(reflect.StructTag(s.Tag(i)).Get(encoding), ",")
			if name != "" && name != "-" {
				names[s.Field(i).Name()+" in "+encoding] = name
			}
		}
	}
	return names
}

// addMembers adds the types of the exported fields and methods of t to members.
func (m moves) addMembers(members map[string]string, path string, t types.Type) {
	if s, ok := t.Underlying().(*types.Struct); ok {
		for field := range s.Fields() {
			if field.Exported() {
				members[field.Name()] = m.resolve(path, unnamed(field.Type()))
			}
		}
	} else if !types.IsInterface(t) {
		members["(underlying type)"] = m.resolve(path, unnamed(t.Underlying()))
	}
	if !types.IsInterface(t) {
		t = types.NewPointer(t)
	}
	for method := range types.NewMethodSet(t).Methods() {
		if method.Obj().Exported() {
			members[method.Obj().Name()] = m.resolve(path, unnamed(method.Type()))
		}
	}
}

// unnamed returns the text of t. A function's text lacks the names of its parameters, which are free to change.
func unnamed(t types.Type) string {
	f, ok := t.(*types.Signature)
	if !ok {
		return t.String()
	}
	list := func(tuple *types.Tuple) (texts []string) {
		for v := range tuple.Variables() {
			texts = append(texts, unnamed(v.Type()))
		}
		return texts
	}
	return fmt.Sprintf("func%v %v, variadic: %t", list(f.Params()), list(f.Results()), f.Variadic())
}
