package api_test

import (
	"errors"
	"testing"

	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
)

// TestFrameMethods holds the numbers: clients in use know them.
func TestFrameMethods(t *testing.T) {
	numbers := map[string]uint32{
		"/edgereel.v1.PlayerService/GetWallet": 1, "/edgereel.v1.PlayerService/ListGames": 2, "/edgereel.v1.PlayerService/OpenSession": 3,
		"/edgereel.v1.PlayerService/Play": 4, "/edgereel.v1.PlayerService/LookUpStep": 5, "/edgereel.v1.PlayerService/CloseSession": 6,
		"/edgereel.v1.LobbyService/WatchWallet": 7, "/edgereel.v1.OperatorService/GetWallet": 16, "/edgereel.v1.OperatorService/Deposit": 17,
		"/edgereel.v1.OperatorService/Withdraw": 18, "/edgereel.v1.OperatorService/Reverse": 19,
	}
	found := 0
	for number := range uint32(1000) {
		procedure := api.FrameProcedure(number)
		if procedure == "" {
			continue
		}
		found++
		if numbers[procedure] != number || api.FrameMethod(procedure) != number {
			t.Errorf("%s has number %d, and back %d", procedure, number, api.FrameMethod(procedure))
		}
	}
	if found != len(numbers) || api.FrameMethod(edgereelv1connect.OperatorServiceSetGameProcedure) != 0 {
		t.Errorf("%d methods of %d", found, len(numbers))
	}
	// Every procedure of a player is there.
	server := connect.NewServer()
	edgereelv1connect.RegisterPlayerServiceHandler(server, echoPlayer{})
	for spec := range server.Specs() {
		if api.FrameMethod(spec.Procedure) == 0 {
			t.Errorf("%s has no number", spec.Procedure)
		}
	}
}

func frameServer(player echoPlayer) *connect.Server {
	server := connect.NewServer(api.Effects())
	edgereelv1connect.RegisterPlayerServiceHandler(server, player)
	api.Handler(server)
	return server
}

func TestServeFrame(t *testing.T) {
	server := frameServer(echoPlayer{})
	request, err := proto.Marshal(&edgereelv1.PlayRequest{Wallet: "w", StakeMinor: beyondFloat, Step: 3})
	if err != nil {
		t.Fatal(err)
	}
	body, err := api.ServeFrame(t.Context(), server, 4, request, []byte("kept"))
	var played edgereelv1.PlayResponse
	if err != nil || string(body[:4]) != "kept" || proto.Unmarshal(body[4:], &played) != nil || played.GetBalanceMinor() != beyondFloat {
		t.Errorf("%v, %v", &played, err)
	}
	unknownField := protowire.AppendVarint(protowire.AppendTag(nil, 15000, protowire.VarintType), 1)
	for name, test := range map[string]struct {
		method uint32
		body   []byte
		code   string
		status connect.Code
	}{
		"unknown field":   {4, unknownField, "unknown_field", connect.CodeInvalidArgument},
		"not protobuf":    {4, []byte{0xff, 0xff}, "malformed_request", connect.CodeInvalidArgument},
		"unknown method":  {99, nil, "unknown_procedure", connect.CodeUnimplemented},
		"not implemented": {6, nil, "unknown_procedure", connect.CodeUnimplemented},
		"not registered":  {17, nil, "unknown_procedure", connect.CodeUnimplemented},
	} {
		_, err := api.ServeFrame(t.Context(), server, test.method, test.body, nil)
		got := api.FrameError(api.AppendFrameError(nil, err))
		detail := api.DetailOf(got)
		if detail.GetEffect() != edgereelv1.Effect_EFFECT_NOT_APPLIED || detail.GetCode() != test.code || connect.CodeOf(got) != test.status ||
			got.Error() != err.Error() {
			t.Errorf("%s: %v became %v (%v)", name, err, got, detail)
		}
	}
}

func TestFrameError_UnknownStaysUnknown(t *testing.T) {
	_, plain := api.ServeFrame(t.Context(), frameServer(echoPlayer{err: errors.New("seed 0badc0de")}), 4, nil, nil)
	for name, err := range map[string]error{
		"plain error": api.FrameError(api.AppendFrameError(nil, plain)),
		"garbage":     api.FrameError([]byte{0xff}),
		"empty":       api.FrameError(nil),
	} {
		if api.DetailOf(err).GetEffect() != edgereelv1.Effect_EFFECT_UNKNOWN || err.Error() == "" {
			t.Errorf("%s: %v", name, err)
		}
	}
}
