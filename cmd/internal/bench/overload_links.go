package bench

import (
	"context"
	"crypto/tls"
	"errors"
	"net/http"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"
	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/transport"
	"github.com/edgereel/edgereel/transport/play"
)

// link sends steps to one node. Unlike package client, it never retries or backs off.
type link interface {
	play(ctx context.Context, token string, req *edgereelv1.PlayRequest) (*edgereelv1.PlayResponse, error)
	close()
}

// dialer connects to the first node of a cluster.
type dialer func(context.Context, *clusterfile.File) (link, error)

type streamLink struct {
	sockets *transport.HTTPClient
	stream  *play.Client
}

func dialStream(ctx context.Context, file *clusterfile.File) (link, error) {
	roots, err := file.Roots()
	if err != nil {
		return nil, err
	}
	var l streamLink
	if l.sockets, err = transport.NewHTTPClient(transport.HTTPConfig{Roots: roots}); err != nil {
		return nil, err
	}
	conn, err := l.sockets.DialLink(ctx, file.Nodes[0].API, transport.ALPNPlay)
	if err == nil {
		l.stream, err = play.Open(ctx, conn, play.ClientConfig{Token: file.OperatorToken, WriteTimeout: phaseGrace})
	}
	if err != nil {
		return nil, errors.Join(err, l.sockets.Close())
	}
	return l, nil
}

func (l streamLink) play(ctx context.Context, token string, req *edgereelv1.PlayRequest) (*edgereelv1.PlayResponse, error) {
	body, err := proto.Marshal(req)
	if err != nil {
		return nil, err
	}
	status, body, err := l.stream.Do(ctx, api.FrameMethod(edgereelv1connect.PlayerServicePlayProcedure), token, play.Trace{}, body, nil)
	if err != nil {
		return nil, err
	}
	if status != play.StatusOK {
		return nil, api.FrameError(body)
	}
	res := &edgereelv1.PlayResponse{}
	return res, proto.Unmarshal(body, res)
}

func (l streamLink) close() {
	l.stream.Close()
	_ = l.sockets.Close() // nothing is in flight
}

type http2Link struct {
	conns   *http.Transport
	players edgereelv1connect.PlayerServiceClient
}

func dialHTTP2(_ context.Context, file *clusterfile.File) (link, error) {
	roots, err := file.Roots()
	if err != nil {
		return nil, err
	}
	conns := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS13}, Protocols: new(http.Protocols)}
	conns.Protocols.SetHTTP2(true)
	conns.MaxConnsPerHost = 4 // otherwise each request that finds the connections full starts a handshake
	caller := connect.NewClient(connecthttp.NewTransport(&http.Client{Transport: conns}, "https://"+file.Nodes[0].API))
	return http2Link{conns, edgereelv1connect.NewPlayerServiceClient(caller)}, nil
}

func (l http2Link) play(ctx context.Context, token string, req *edgereelv1.PlayRequest) (*edgereelv1.PlayResponse, error) {
	ctx, info := connect.NewClientContext(ctx)
	info.RequestHeader().Set("Authorization", "Bearer "+token)
	return l.players.Play(ctx, req)
}

func (l http2Link) close() { l.conns.CloseIdleConnections() }
