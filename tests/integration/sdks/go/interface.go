// Prints a line for each exported declaration of the package henge, as the type checker sees it.
// The names of parameters are left out, because no caller depends on them.
package main

import (
	"bytes"
	"fmt"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"log"
	"os"
	"os/exec"
	"regexp"
	"strings"
)

func load() *types.Package {
	list := exec.Command("go", "list", "-export", "-f", "{{.Export}}", "henge")
	list.Stderr = os.Stderr
	file, err := list.Output()
	if err != nil {
		log.Fatal(err)
	}
	open := func(string) (io.ReadCloser, error) { return os.Open(string(bytes.TrimSpace(file))) }
	sdk, err := importer.ForCompiler(token.NewFileSet(), "gc", open).Import("henge")
	if err != nil {
		log.Fatal(err)
	}
	return sdk
}

func unnamed(tuple *types.Tuple) *types.Tuple {
	var all []*types.Var
	for one := range tuple.Variables() {
		all = append(all, types.NewParam(token.NoPos, nil, "", plain(one.Type())))
	}
	return types.NewTuple(all...)
}

func plain(kind types.Type) types.Type {
	if f, ok := kind.(*types.Signature); ok {
		return types.NewSignatureType(nil, nil, nil, unnamed(f.Params()), unnamed(f.Results()), f.Variadic())
	}
	return kind
}

// No program can name an unexported type, so the SDK may rename it.
var unexported = regexp.MustCompile(`\bhenge\.[a-z]\w*`)

func text(kind types.Type) string {
	return unexported.ReplaceAllString(types.TypeString(plain(kind), (*types.Package).Name), "unexported")
}

// printFields includes the fields that embedded structs promote, also if those structs are not exported.
func printFields(name string, fields *types.Struct) {
	for field := range fields.Fields() {
		if field.Exported() {
			fmt.Printf("field %s.%s %s\n", name, field.Name(), text(field.Type()))
		}
		if inner, ok := field.Type().Underlying().(*types.Struct); ok && field.Embedded() {
			printFields(name, inner)
		}
	}
}

func printMethods(name string, kind types.Type) {
	for method := range types.NewMethodSet(kind).Methods() {
		if method.Obj().Exported() {
			fmt.Printf("method (%s) %s %s\n", name, method.Obj().Name(), text(method.Type()))
		}
	}
}

func printType(name string, kind types.Type) {
	switch shape := kind.Underlying().(type) {
	case *types.Struct:
		fmt.Printf("type %s struct\n", name)
		printFields(name, shape)
	case *types.Interface:
		fmt.Printf("type %s interface\n", name)
		var needed []string
		for method := range shape.Methods() {
			if !method.Exported() {
				needed = nil
				break
			}
			needed = append(needed, method.Name())
		}
		// A further method would break the programs that implement the interface.
		if needed != nil {
			fmt.Printf("type %s needs only %s\n", name, strings.Join(needed, ", "))
		}
	default:
		fmt.Printf("type %s %s\n", name, text(shape))
	}
	printMethods(name, kind)
	printMethods("*"+name, types.NewPointer(kind))
}

func main() {
	scope := load().Scope()
	for _, name := range scope.Names() {
		if !token.IsExported(name) {
			continue
		}
		switch object := scope.Lookup(name).(type) {
		case *types.Const:
			fmt.Printf("const %s %s = %s\n", name, text(object.Type()), object.Val().ExactString())
		case *types.Var:
			fmt.Printf("var %s %s\n", name, text(object.Type()))
		case *types.Func:
			fmt.Printf("func %s %s\n", name, text(object.Type()))
		case *types.TypeName:
			printType(name, object.Type())
		}
	}
}
