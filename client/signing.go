package client

import (
	"context"
	"crypto/ed25519"
	"time"

	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/signing"
	"github.com/edgereel/edgereel/api/token"
)

// ParseSigningKey reads an Ed25519 private key for Config.SigningKey, in PEM or as a JWK.
func ParseSigningKey(text []byte) (ed25519.PrivateKey, error) { return signing.ParsePrivateKey(text) }

// GetAccess returns an operator's signing keys and allowed networks.
func (o *Operator) GetAccess(ctx context.Context, request *edgereelv1.GetAccessRequest) (*edgereelv1.GetAccessResponse, error) {
	return invoke(ctx, &o.handle, operation{kind: "get_access", timeout: operateCall}, (*node).GetAccess, request)
}

// UpdateAccess changes an operator's signing keys and allowed networks. It is safe to retry.
func (o *Operator) UpdateAccess(ctx context.Context, request *edgereelv1.UpdateAccessRequest) (*edgereelv1.UpdateAccessResponse, error) {
	return invoke(ctx, &o.handle, operation{kind: "update_access", timeout: operateCall}, (*node).UpdateAccess, request)
}

// procedures holds the rows of [api.Procedures] by path.
var procedures = func() map[string]*api.Procedure {
	byPath := map[string]*api.Procedure{}
	for _, p := range api.Procedures() {
		byPath[p.Path] = &p
	}
	return byPath
}()

// signer is a connect.Transport that signs each attempt of an operator's call. It sends
// those over HTTP, because a play stream cannot carry a signature.
type signer struct {
	*carrier

	keyOf func(operator string) ed25519.PrivateKey
	now   func() time.Time
}

func (s signer) NewClientStream(ctx context.Context, spec connect.Spec) (connect.ClientStream, error) {
	key, request := s.prepare(ctx, spec.Procedure)
	info, ok := connect.CallInfoForClientContext(ctx)
	if key == nil || !ok {
		return s.carrier.NewClientStream(ctx, spec)
	}
	stream, err := s.overHTTP(ctx, spec)
	if err != nil {
		return nil, err
	}
	return &signedCall{ClientStream: stream, info: info, key: key, request: request, now: s.now()}, nil
}

// prepare returns the key for an attempt, or nil if the attempt is not to be signed.
func (s signer) prepare(ctx context.Context, path string) (ed25519.PrivateKey, signing.Request) {
	procedure := procedures[path]
	if s.keyOf == nil || procedure == nil || procedure.Roles[0] == token.RolePlayer {
		return nil, signing.Request{}
	}
	bearer := attemptOf(ctx).token
	claims, err := token.Peek(bearer)
	if err != nil || !procedure.UnderPolicy(&claims) {
		return nil, signing.Request{}
	}
	return s.keyOf(claims.Operator), signing.Request{Cluster: signing.ClusterOf(bearer), Operator: claims.Operator, Token: bearer, Path: path}
}

// signedCall adds the signature header just before the request is sent.
type signedCall struct {
	connect.ClientStream

	info    *connect.CallInfo
	key     ed25519.PrivateKey
	request signing.Request
	now     time.Time
}

func (c *signedCall) Send(message any) (err error) {
	// The codec produces the same bytes, because no request contains a map.
	typed, _ := message.(proto.Message)
	if c.request.Body, err = proto.Marshal(typed); err != nil {
		return api.Refuse("invalid", "encode the request: %w", err)
	}
	signature, err := signing.Sign(c.key, c.request, c.now)
	if err != nil {
		return api.Refuse("signature_mismatch", "%w", err)
	}
	c.info.RequestHeader().Set(signing.Header, signature)
	return c.ClientStream.Send(message)
}
