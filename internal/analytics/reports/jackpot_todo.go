package reports

import (
	"context"
	"errors"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

func (*Service) GetJackpotReport(context.Context, *edgereelv1.GetJackpotReportRequest) (*edgereelv1.GetJackpotReportResponse, error) {
	return nil, errors.ErrUnsupported
}
