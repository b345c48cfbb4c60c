package push

import (
	"errors"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/api/dsse"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/wallet"
)

// invalid blames the request.
func invalid(format string, args ...any) error {
	return api.Refuse("invalid", format, args...)
}

// fault is this node's own. Its cause stays on this side of the wire.
func fault(code string, cause error) error {
	return api.Refuse(code, "this node could not go on: %w", opaque{cause})
}

// opaque keeps the text of a cause, which may name files and addresses, from
// the caller.
type opaque struct{ error }

func (o opaque) Error() string { return "see its log" }
func (o opaque) Unwrap() error { return o.error }

// envelopeError gives each refusal of an envelope its code.
func envelopeError(err error) error {
	for _, c := range []struct {
		sentinel error
		code     string
	}{
		{dsse.ErrMalformed, "envelope_malformed"},
		{dsse.ErrUnsigned, "envelope_unsigned"},
		{dsse.ErrPayloadType, "envelope_payload_type"},
		{dsse.ErrUnknownKey, "unknown_key"},
		{dsse.ErrRevokedKey, "key_revoked"},
		{dsse.ErrSignature, "signature_invalid"},
		{dsse.ErrWrongModule, "module_mismatch"},
		{dsse.ErrWrongSheet, "sheet_mismatch"},
		{dsse.ErrWrongStudio, "wrong_studio"},
	} {
		if errors.Is(err, c.sentinel) {
			return api.Refuse(c.code, "%s", err)
		}
	}
	return err
}

// registryError passes on what the registry said of an operation.
func registryError(err error) error {
	if refusal, ok := errors.AsType[*registry.Refusal](err); ok {
		return api.RefuseByRegistry(string(refusal.Code), refusal.Hint, refusal.Text)
	}
	if undecided, ok := errors.AsType[*registry.Error](err); ok && undecided.Effect == wallet.NotAppliedRetryable {
		return fault("registry_unavailable", err)
	}
	return api.RefuseWithHint("registry_undecided", "Push the same module again: it answers once the registry has a leader.",
		"the registry did not say what became of the release: %w", opaque{err})
}
