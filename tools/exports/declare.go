package main

import (
	"fmt"
	"go/constant"
	"go/types"
	"maps"
	"slices"
	"strings"
)

// declarer generates declarations for all exported names and for the project's types
// that they refer to, including internal ones. It puts them all in one package, so
// that moving a type and leaving an alias does not count as a change.
type declarer struct {
	declared map[string]string
	queue    []types.Object
	imports  map[string]string
	// sealing holds the method names of exported interfaces. A method with one of
	// these names is included in the output even if it is unexported, because its type
	// would otherwise no longer implement the interface.
	sealing map[string]bool
}

// declare returns the exported API of the packages as Go source without function
// bodies.
func declare(open []*types.Package) string {
	d := &declarer{declared: map[string]string{}, imports: map[string]string{}, sealing: map[string]bool{}}
	for _, p := range open {
		for _, name := range p.Scope().Names() {
			o := p.Scope().Lookup(name)
			if !o.Exported() {
				continue
			}
			d.queue = append(d.queue, o)
			if i, ok := o.Type().Underlying().(*types.Interface); ok {
				for m := range i.Methods() {
					d.sealing[m.Name()] = true
				}
			}
		}
	}
	for len(d.queue) > 0 {
		o := d.queue[0]
		d.queue = d.queue[1:]
		if _, ok := d.declared[joined(o)]; !ok {
			d.declared[joined(o)] = "" // mark it first, because the type may be recursive
			d.declared[joined(o)] = d.declaration(o)
		}
	}
	var text strings.Builder
	text.WriteString("package exports\n\n")
	for _, path := range slices.Sorted(maps.Keys(d.imports)) {
		fmt.Fprintf(&text, "import %s %q\n", d.imports[path], path)
	}
	text.WriteString("\n")
	for _, name := range slices.Sorted(maps.Keys(d.declared)) {
		text.WriteString(d.declared[name])
	}
	return text.String()
}

// joined returns an object's name prefixed with its package, such as Wallet_Key, or
// wallet_key if it is unexported.
func joined(o types.Object) string {
	var name strings.Builder
	for part := range strings.SplitSeq(short(o.Pkg().Path()), "/") {
		name.WriteString(strings.ToUpper(part[:1]) + part[1:])
	}
	text := name.String()
	if !o.Exported() {
		text = strings.ToLower(text[:1]) + text[1:]
	}
	return text + "_" + o.Name()
}

func (d *declarer) declaration(o types.Object) string {
	switch o := o.(type) {
	case *types.Const:
		kind := ""
		if b, ok := o.Type().(*types.Basic); !ok || b.Info()&types.IsUntyped == 0 {
			kind = " " + d.text(o.Type())
		}
		return fmt.Sprintf("const %s%s = %s\n", joined(o), kind, literal(o.Val()))
	case *types.Var:
		return fmt.Sprintf("var %s %s\n", joined(o), d.text(o.Type()))
	case *types.Func:
		return fmt.Sprintf("func %s%s%s\n", joined(o), d.parameters(o.Signature().TypeParams()), d.signature(o.Signature()))
	case *types.TypeName:
		if alias, ok := o.Type().(*types.Alias); ok && alias.Obj() == o {
			return fmt.Sprintf("type %s%s = %s\n", joined(o), d.parameters(alias.TypeParams()), d.text(alias.Rhs()))
		}
		return d.defined(o)
	}
	panic(fmt.Sprintf("%s is a %T", o, o))
}

func literal(v constant.Value) string {
	if v.Kind() == constant.Float {
		f, _ := constant.Float64Val(v)
		return fmt.Sprintf("%#g", f)
	}
	return v.ExactString()
}

// defined declares a named type with its fields and methods. Members promoted from an
// embedded type are declared as the type's own. Callers use both kinds in the same
// way, so moving a member to an embedded type does not count as a change.
func (d *declarer) defined(o *types.TypeName) string {
	named, _ := o.Type().(*types.Named)
	under := d.text(named.Underlying())
	if s, ok := named.Underlying().(*types.Struct); ok {
		under = d.fields(s, selectable(named))
	}
	var text strings.Builder
	fmt.Fprintf(&text, "type %s%s %s\n", joined(o), d.parameters(named.TypeParams()), under)
	if types.IsInterface(named) {
		return text.String()
	}
	byValue, all := types.NewMethodSet(named), types.NewMethodSet(types.NewPointer(named))
	for selection := range all.Methods() {
		m, _ := selection.Obj().(*types.Func)
		if !m.Exported() && !d.sealing[m.Name()] {
			continue
		}
		receiver := joined(o)
		if byValue.Lookup(m.Pkg(), m.Name()) == nil {
			receiver = "*" + receiver
		}
		fmt.Fprintf(&text, "func (%s%s) %s%s\n", receiver, names(m.Signature().RecvTypeParams()), m.Name(), d.signature(m.Signature()))
	}
	return text.String()
}

// selectable returns the exported fields of t, including promoted ones, in declaration
// order.
func selectable(t types.Type) []*types.Var {
	var fields []*types.Var
	seen := map[string]bool{}
	var visit func(types.Type)
	visit = func(inner types.Type) {
		if p, ok := inner.Underlying().(*types.Pointer); ok {
			inner = p.Elem()
		}
		s, ok := inner.Underlying().(*types.Struct)
		if !ok {
			return
		}
		for f := range s.Fields() {
			if seen[f.Name()] {
				continue
			}
			seen[f.Name()] = true
			reached, _, _ := types.LookupFieldOrMethod(t, true, f.Pkg(), f.Name())
			if v, ok := reached.(*types.Var); ok && v.Exported() {
				fields = append(fields, v)
			}
			if f.Embedded() {
				visit(f.Type())
			}
		}
	}
	visit(t)
	return fields
}
