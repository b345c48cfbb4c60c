package push

import (
	"errors"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/api/dsse"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/wallet"
)

// invalid returns an error for a malformed request.
func invalid(format string, args ...any) error {
	return api.Refuse("invalid", format, args...)
}

// fault returns an error for a failure of this node. The cause is not sent to the
// caller.
func fault(code string, cause error) error {
	return api.Refuse(code, "this node could not complete the request: %w", opaque{cause})
}

// opaque hides an error's text, which may contain paths and addresses, from the
// caller.
type opaque struct{ error }

func (o opaque) Error() string { return "see its log" }
func (o opaque) Unwrap() error { return o.error }

// envelopeError maps an envelope verification error to its API error code.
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
		{dsse.ErrWrongFrontEnd, "signature_invalid"},
		{dsse.ErrWrongStudio, "wrong_studio"},
	} {
		if errors.Is(err, c.sentinel) {
			return api.Refuse(c.code, "%s", err)
		}
	}
	return err
}

// registryError converts an error from Registry.Submit to an API error.
func registryError(err error) error {
	if refusal, ok := errors.AsType[*registry.Refusal](err); ok {
		return api.RefuseByRegistry(string(refusal.Code), refusal.Hint, refusal.Text)
	}
	if undecided, ok := errors.AsType[*registry.Error](err); ok && undecided.Effect == wallet.NotAppliedRetryable {
		return fault("registry_unavailable", err)
	}
	return api.RefuseWithHint("registry_undecided", "Push the same module again. The push will complete once the registry has a leader.",
		"the registry did not confirm whether the release was recorded: %w", opaque{err})
}
