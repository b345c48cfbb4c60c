//go:build !(wasip1 || wasm_unknown)

package edgereel

// Export does nothing in a native build. It exists so that a game compiles for its
// tests.
func Export(Game) {}
