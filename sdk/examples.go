package sdk

import "embed"

// The Go kit's example is not embedded, because it is over a hundred times larger.
//
//go:embed rust/example/example.wasm assemblyscript/example/example.wasm c/example/example.wasm
var examples embed.FS

// Example returns the compiled example game of a kit, or nil if that language's
// example is not embedded.
func Example(language string) []byte {
	b, err := examples.ReadFile(language + "/example/example.wasm")
	if err != nil {
		return nil
	}
	return b
}
