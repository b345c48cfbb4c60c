package main

import (
	"fmt"
	"go/types"
	"slices"
	"strings"
)

// text formats t as Go source. If t refers to named types of this project, they are
// queued so that the output declares them too.
func (d *declarer) text(t types.Type) string {
	switch t := t.(type) {
	case *types.Basic:
		if t.Kind() == types.UnsafePointer {
			d.imports["unsafe"] = "unsafe"
			return "unsafe.Pointer"
		}
		return t.Name()
	case *types.Alias:
		if !ours(t.Obj().Pkg()) {
			return d.text(types.Unalias(t))
		}
		return d.name(t.Obj()) + d.arguments(t.TypeArgs())
	case *types.Named:
		return d.name(t.Obj()) + d.arguments(t.TypeArgs())
	case *types.TypeParam:
		return t.Obj().Name()
	case *types.Pointer:
		return "*" + d.text(t.Elem())
	case *types.Slice:
		return "[]" + d.text(t.Elem())
	case *types.Array:
		return fmt.Sprintf("[%d]%s", t.Len(), d.text(t.Elem()))
	case *types.Map:
		return "map[" + d.text(t.Key()) + "]" + d.text(t.Elem())
	case *types.Chan:
		return map[types.ChanDir]string{types.SendRecv: "chan", types.SendOnly: "chan<-", types.RecvOnly: "<-chan"}[t.Dir()] + " (" + d.text(t.Elem()) + ")"
	case *types.Signature:
		return "func" + d.signature(t)
	case *types.Struct:
		return d.fields(t, slices.Collect(t.Fields()))
	case *types.Interface:
		return d.methods(t)
	case *types.Union:
		var terms []string
		for term := range t.Terms() {
			tilde := ""
			if term.Tilde() {
				tilde = "~"
			}
			terms = append(terms, tilde+d.text(term.Type()))
		}
		return strings.Join(terms, " | ")
	}
	panic(fmt.Sprintf("%s is a %T", t, t))
}

func (d *declarer) name(o *types.TypeName) string {
	switch {
	case o.Pkg() == nil:
		return o.Name()
	case ours(o.Pkg()):
		d.queue = append(d.queue, o)
		return joined(o)
	}
	path := o.Pkg().Path()
	d.imports[path] = strings.NewReplacer("/", "_", ".", "_", "-", "_").Replace(path)
	return d.imports[path] + "." + o.Name()
}

func (d *declarer) arguments(list *types.TypeList) string {
	if list.Len() == 0 {
		return ""
	}
	var arguments []string
	for t := range list.Types() {
		arguments = append(arguments, d.text(t))
	}
	return "[" + strings.Join(arguments, ", ") + "]"
}

func (d *declarer) parameters(list *types.TypeParamList) string {
	if list.Len() == 0 {
		return ""
	}
	var parameters []string
	for p := range list.TypeParams() {
		parameters = append(parameters, p.Obj().Name()+" "+d.text(p.Constraint()))
	}
	return "[" + strings.Join(parameters, ", ") + "]"
}

// names formats type parameters as they appear in a method receiver.
func names(list *types.TypeParamList) string {
	if list.Len() == 0 {
		return ""
	}
	var names []string
	for p := range list.TypeParams() {
		names = append(names, p.Obj().Name())
	}
	return "[" + strings.Join(names, ", ") + "]"
}

func (d *declarer) signature(s *types.Signature) string {
	var parameters, results []string
	for v := range s.Params().Variables() {
		parameters = append(parameters, d.text(v.Type()))
	}
	if s.Variadic() {
		last := len(parameters) - 1
		parameters[last] = "..." + strings.TrimPrefix(parameters[last], "[]")
	}
	for v := range s.Results().Variables() {
		results = append(results, d.text(v.Type()))
	}
	text := "(" + strings.Join(parameters, ", ") + ")"
	if len(results) > 0 {
		text += " (" + strings.Join(results, ", ") + ")"
	}
	return text
}

// fields formats a struct without its unexported fields, preserving whether it is
// comparable.
func (d *declarer) fields(s *types.Struct, fields []*types.Var) string {
	var text strings.Builder
	text.WriteString("struct {\n")
	comparable := true
	for _, f := range fields {
		if f.Exported() {
			fmt.Fprintf(&text, "\t%s %s\n", f.Name(), d.text(f.Type()))
			comparable = comparable && types.Comparable(f.Type())
		}
	}
	if comparable && !types.Comparable(s) {
		text.WriteString("\t_ func()\n")
	}
	return text.String() + "}"
}

func (d *declarer) methods(i *types.Interface) string {
	if i.Empty() {
		return "any"
	}
	var text strings.Builder
	text.WriteString("interface {\n")
	for embedded := range i.EmbeddedTypes() {
		fmt.Fprintf(&text, "\t%s\n", d.text(embedded))
	}
	for m := range i.ExplicitMethods() {
		fmt.Fprintf(&text, "\t%s%s\n", m.Name(), d.signature(m.Signature()))
	}
	return text.String() + "}"
}
