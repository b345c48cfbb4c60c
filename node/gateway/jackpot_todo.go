package gateway

import (
	"context"
	"errors"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

func (*lobby) GetJackpots(context.Context, *edgereelv1.GetJackpotsRequest) (*edgereelv1.GetJackpotsResponse, error) {
	return nil, errors.ErrUnsupported
}

func (brandService) ListJackpots(context.Context, *edgereelv1.ListJackpotsRequest) (*edgereelv1.ListJackpotsResponse, error) {
	return nil, errors.ErrUnsupported
}

func (brandService) AdjustJackpot(context.Context, *edgereelv1.AdjustJackpotRequest) (*edgereelv1.AdjustJackpotResponse, error) {
	return nil, errors.ErrUnsupported
}
