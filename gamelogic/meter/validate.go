package meter

import (
	"context"
	"errors"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"
)

// FloatFeatures is the feature set to use instead of Features if Limits.Floats is set.
const FloatFeatures = Features | api.CoreFeatureNonTrappingFloatToIntConversion

// Features is the set of WebAssembly features that metered modules may use. It applies
// both when validating a module and when running it.
const Features = api.CoreFeatureMutableGlobal | api.CoreFeatureSignExtensionOps |
	api.CoreFeatureMultiValue | api.CoreFeatureBulkMemoryOperations

// validate has wazero check the module's types and indexes. It uses wazero's
// interpreter, to avoid generating machine code.
func validate(wasm []byte, limits Limits) (err error) {
	ctx := context.Background()
	features := Features
	if limits.Floats {
		features = FloatFeatures
	}
	rt := wazero.NewRuntimeWithConfig(ctx, wazero.NewRuntimeConfigInterpreter().
		WithMemoryLimitPages(uint32(limits.MemoryPages)).WithCoreFeatures(features))
	defer func() { err = errors.Join(err, rt.Close(ctx)) }()
	code, err := rt.CompileModule(ctx, wasm)
	if err != nil {
		return &RefusedError{Rule: RuleInvalid, Detail: "validate", Err: err}
	}
	return code.Close(ctx)
}
