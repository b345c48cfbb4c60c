package gateway

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/api/signing"
	"github.com/edgereel/edgereel/api/token"
)

// signatureEnd separates the signature from the request body in Credentials.SignedRequest.
// A header value cannot contain it.
const signatureEnd = "\n"

// signatureOf returns the start of Credentials.SignedRequest, or nil if the request is not
// signed. bodyKeeper appends the rest.
func signatureOf(r *http.Request) []byte {
	if signature := r.Header.Get(signing.Header); signature != "" {
		return []byte(signature + signatureEnd)
	}
	return nil
}

// bodyKeeper is a codec that keeps the body of a signed request. A codec sees the message
// after decompression and without framing, so one signature format fits every protocol.
type bodyKeeper struct{ connect.Codec }

func keepSignedBodies() connecthttp.Option {
	codecs := api.StrictCodecs()
	for i, codec := range codecs {
		codecs[i] = bodyKeeper{codec}
	}
	return connecthttp.WithCodecs(codecs...)
}

func (k bodyKeeper) UnmarshalRead(ctx context.Context, src io.Reader, message any) error {
	c, ok := ctx.Value(callerKey{}).(*caller)
	if !ok || c.credentials.GetSignedRequest() == nil {
		return k.Codec.UnmarshalRead(ctx, src, message)
	}
	kept := bytes.NewBuffer(c.credentials.GetSignedRequest())
	err := k.Codec.UnmarshalRead(ctx, io.TeeReader(src, kept), message)
	c.credentials.SignedRequest = kept.Bytes()
	return err
}

// policyFor returns the access policy for a call.
func (g *Gateway) policyFor(claims *token.Claims, procedure *api.Procedure) signing.Policy {
	if g.cfg.Policy == nil || !procedure.UnderPolicy(claims) {
		return signing.Policy{}
	}
	return g.cfg.Policy(claims.Operator)
}

// verifySignature returns the zero value for an unsigned request that needs no signature.
// It also verifies an optional signature, so that an operator can test its code before it
// requires signatures.
func (g *Gateway) verifySignature(c *caller, policy signing.Policy, path string, request any) (signing.Verified, error) {
	signature, body, signed := bytes.Cut(c.credentials.GetSignedRequest(), []byte(signatureEnd))
	required := policy.Required && c.claims.MovesMoney() // other staff must be able to use the console
	switch {
	case required && !signed:
		return signing.Verified{}, api.Refuse("signature_missing", "operator %s requires signed requests", c.claims.Operator)
	case !required && (!signed || len(policy.Keys) == 0):
		return signing.Verified{}, nil
	}
	// A token that a takeover has kept names the earlier cluster, and so does its holder.
	cluster := cmp.Or(signing.ClusterOf(c.credentials.GetToken()), g.cfg.ClusterID)
	verified, err := policy.Verify(string(signature), signing.Request{
		Cluster: cluster, Operator: c.claims.Operator, Token: c.credentials.GetToken(), Path: path, Body: body,
	}, g.cfg.Now())
	switch {
	case errors.Is(err, signing.ErrNotYetValid):
		return signing.Verified{}, api.Refuse("signature_not_yet_valid", "%s", err)
	case err != nil:
		return signing.Verified{}, api.Refuse("signature_mismatch", "%s", err)
	case !encodes(body, request):
		return signing.Verified{}, api.Refuse("signature_mismatch", "the request differs from the signed body")
	}
	return verified, nil
}

// encodes reports whether body decodes to request. The body alone determines the encoding,
// so neither an edge nor a content type can give signed bytes a second meaning.
func encodes(body []byte, request any) bool {
	message, ok := request.(proto.Message)
	if !ok {
		return false
	}
	unmarshal := proto.Unmarshal
	if bytes.HasPrefix(bytes.TrimSpace(body), []byte("{")) && json.Valid(body) {
		unmarshal = protojson.Unmarshal
	}
	decoded := message.ProtoReflect().New().Interface()
	return unmarshal(body, decoded) == nil && proto.Equal(decoded, message)
}

// SigningKeyOf returns the ID of the operator's key that signed the call that ctx belongs
// to, or "".
func SigningKeyOf(ctx context.Context) string { return admitted(ctx).signingKey }
