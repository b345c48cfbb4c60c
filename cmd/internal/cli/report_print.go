package cli

import (
	"encoding/base64"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/internal/csvtext"
)

// reportPage is any response of ReportService.
type reportPage interface {
	proto.Message
	GetCoverage() *edgereelv1.ReportCoverage
}

// pagedReport is a response that can have a next page.
type pagedReport interface {
	reportPage
	GetNextPageToken() string
}

// reportLayout selects fields by their names in report.proto.
type reportLayout struct {
	// list is the response's field with the rows.
	list protoreflect.Name
	// columns lists the fields of the table, separated by spaces. CSV has all fields.
	columns string
	// ifAny is an amount that ends the table unless it is 0 in every row.
	ifAny string
	// moreTables lists the columns of further tables of the same rows.
	moreTables []string
	omitted    []string
	withTotals bool
	// added lists the fields that follow "provisional" in CSV, so that released columns keep their places.
	added []string
}

// reportPrinter prints the pages of a report as they arrive.
type reportPrinter struct {
	std                      *streams
	layout                   reportLayout
	asJSON, asCSV, onlyFinal bool

	// coverage is that of the first page, with the deleted days of all pages.
	// It is nil if the rows are not from the analytics service.
	coverage *edgereelv1.ReportCoverage
	rows     int
	// exponent applies to rows that have none of their own.
	exponent uint32
}

// printPages prints the pages that fetch returns for their tokens. filter is that of fetch's
// request, and may be nil.
func (p *reportPrinter) printPages(filter *edgereelv1.ReportFilter, fetch func(token string) (pagedReport, error)) error {
	for token := ""; ; {
		page, err := fetch(token)
		if err := p.printPage(page, err); err != nil || page.GetNextPageToken() == "" {
			return err
		}
		if token = page.GetNextPageToken(); filter != nil {
			filter.FromDay, filter.ToDay = page.GetCoverage().GetFromDay(), page.GetCoverage().GetToDay() // midnight may pass
		}
	}
}

// printPage takes the results of a call.
func (p *reportPrinter) printPage(page reportPage, err error) error {
	if err != nil {
		return err
	}
	first := p.coverage == nil
	if err := p.addCoverage(page.GetCoverage()); err != nil {
		return err
	}
	if c := page.GetCoverage(); p.onlyFinal && (c.GetProvisional() || c.GetMissingRecords() > 0) {
		fmt.Fprintln(p.std.err, describeCoverage(c))
		return errUnproved
	}
	if one, ok := page.(*edgereelv1.GetRoundResponse); ok {
		if p.exponent = one.GetRound().GetExponent(); first && !p.asJSON && !p.asCSV {
			fmt.Fprintf(p.std.out, "%s\n\n", describeReportedRound(one.GetRound()))
			if id := one.GetCasinoRound(); id != "" {
				fmt.Fprintf(p.std.out, "The casino keeps the balance, and knows the round as %s.\n\n", printable(id))
			}
		}
	}
	switch message := page.ProtoReflect(); {
	case p.asJSON:
		object := plainObject(message)
		object["schema"] = 1
		return printJSON(p.std.out, object)
	case p.asCSV:
		return p.printCSV(message, first)
	default:
		err := p.printTable(message, p.layout.columns)
		for _, columns := range p.layout.moreTables {
			if err == nil && p.rows > 0 {
				fmt.Fprintln(p.std.out)
				err = p.printTable(message, columns)
			}
		}
		return err
	}
}

func (p *reportPrinter) printCSV(page protoreflect.Message, withHeader bool) error {
	var names []string
	fields := page.Descriptor().Fields().ByName(p.layout.list).Message().Fields()
	for i := range fields.Len() {
		if name := string(fields.Get(i).Name()); !slices.Contains(p.layout.added, name) {
			names = append(names, name)
		}
	}
	header, rows := p.cells(page, p.layout.list, append(names, p.layout.added...))
	if p.coverage != nil {
		at := len(header)
		for _, name := range p.layout.added {
			if !slices.Contains(p.layout.omitted, name) {
				at--
			}
		}
		header = append(slices.Insert(header, at, "provisional"), "restated")
		for i := range rows {
			rows[i] = slices.Insert(rows[i], at, strconv.FormatBool(p.coverage.GetProvisional()))
			rows[i] = append(rows[i], strconv.FormatBool(len(p.coverage.GetRestatements()) > 0))
		}
	}
	if withHeader {
		rows = slices.Insert(rows, 0, header)
	}
	return csvtext.NewWriter(p.std.out).WriteAll(rows)
}

func (p *reportPrinter) printTable(page protoreflect.Message, columns string) error {
	list := page.Get(page.Descriptor().Fields().ByName(p.layout.list)).List()
	for i := 0; i < list.Len() && p.layout.ifAny != ""; i++ {
		if row := list.Get(i).Message(); row.Has(row.Descriptor().Fields().ByName(protoreflect.Name(p.layout.ifAny))) {
			columns += " " + p.layout.ifAny
			break
		}
	}
	header, rows := p.cells(page, p.layout.list, strings.Fields(columns))
	if p.layout.withTotals {
		_, totals := p.cells(page, "totals", strings.Fields(columns))
		for _, total := range totals {
			total[0] = "total"
		}
		rows = append(rows, totals...)
	}
	if len(rows) == 0 {
		return nil
	}
	table := tabwriter.NewWriter(p.std.out, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(table, strings.ToUpper(strings.ReplaceAll(strings.Join(header, "\t"), "_", " "))+"\t")
	for _, row := range rows {
		fmt.Fprintln(table, strings.Join(row, "\t")+"\t")
	}
	return table.Flush()
}

// cells formats the named fields of each message in a list.
func (p *reportPrinter) cells(page protoreflect.Message, list protoreflect.Name, names []string) (header []string, rows [][]string) {
	messages := page.Get(page.Descriptor().Fields().ByName(list)).List()
	rows = make([][]string, messages.Len())
	p.rows += len(rows)
	for _, name := range names {
		if name == "exponent" || slices.Contains(p.layout.omitted, name) {
			continue
		}
		title, isTime := strings.CutSuffix(strings.TrimSuffix(name, "_minor"), "_ms")
		if isTime && !p.asCSV {
			title += " (UTC)" // unlike the business day
		}
		header = append(header, title)
		for i := range rows {
			rows[i] = append(rows[i], p.format(messages.Get(i).Message(), name))
		}
	}
	return header, rows
}

// format returns a field as text, according to its type and the unit in its name.
func (p *reportPrinter) format(row protoreflect.Message, name string) string {
	field := row.Descriptor().Fields().ByName(protoreflect.Name(name))
	switch value, isTime := row.Get(field), strings.HasSuffix(name, "_ms"); {
	case isUnsplit(row.Interface(), name) && p.asCSV:
		return ""
	case isUnsplit(row.Interface(), name):
		return "not split"
	case strings.HasSuffix(name, "_minor"):
		exponent := p.exponent
		if own, ok := row.Interface().(interface{ GetExponent() uint32 }); ok {
			exponent = own.GetExponent()
		}
		return strings.TrimSpace(amount(value.Int(), exponent, ""))
	case isTime && value.Int() == 0:
		return ""
	case isTime && p.asCSV:
		return time.UnixMilli(value.Int()).UTC().Format("2006-01-02T15:04:05.000Z")
	case isTime:
		return clockTime(value.Int())
	case field.Kind() == protoreflect.BytesKind:
		return csvtext.Escape(base64.StdEncoding.EncodeToString(value.Bytes()))
	case p.asCSV && field.Kind() == protoreflect.StringKind:
		return csvtext.Escape(value.String())
	default:
		return printable(value.String())
	}
}

// plainObject converts a message for printJSON. Unlike protojson, it keeps 64-bit integers
// as numbers, as all commands do.
func plainObject(message protoreflect.Message) map[string]any {
	object, fields := map[string]any{}, message.Descriptor().Fields()
	for i := range fields.Len() {
		field := fields.Get(i)
		switch name, value := string(field.Name()), message.Get(field); {
		case field.IsList():
			list := make([]any, value.List().Len())
			for j := range list {
				if list[j] = value.List().Get(j).Interface(); field.Message() != nil {
					list[j] = plainObject(value.List().Get(j).Message())
				}
			}
			object[name] = list
		case field.Message() != nil:
			object[name] = plainObject(value.Message())
		default:
			object[name] = value.Interface()
		}
	}
	return object
}

func describeReportedRound(r *edgereelv1.ReportedRound) string {
	money := func(minor int64) string { return amount(minor, r.GetExponent(), printable(r.GetCurrency())) }
	text := fmt.Sprintf("Round %s of %s at %s is %s.\nMode %s, bet %s, cost %s, win %s.", r.GetRound(), printable(r.GetGame()), printable(r.GetOperator()),
		r.GetStatus(), printable(r.GetMode()), money(r.GetBetMinor()), money(r.GetCostMinor()), money(r.GetWinMinor()))
	if prizeMinor := r.GetJackpotMinor(); prizeMinor != 0 {
		text += " The win includes a jackpot prize of " + money(prizeMinor) + "."
	}
	return text
}
