// This program uses a schema registry through franz-go's client at its defaults, and exits at the first error.
//
//	registry URL,... [AUTHORITY TOKEN]
//
// Until its input ends, it registers a new version in each format, reads it back and prints "round NUMBER". Then it
// makes the calls that cannot be retried after a lost response, such as deletions.
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"reflect"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/sr"
)

// An order references a customer. Its text has a place for fields, each of which is made from a number.
type format struct {
	kind                            sr.SchemaType
	referenceName, customer         string
	order, field, incompatibleOrder string
}

var formats = []format{
	{sr.TypeAvro, "Customer", `{"type":"record","name":"Customer","fields":[]}`,
		`{"type":"record","name":"Order","fields":[{"name":"customer","type":"Customer"}%s]}`,
		`,{"name":"added%d","type":"int","default":0}`, `"string"`},
	{sr.TypeProtobuf, "customer.proto", `syntax = "proto3"; message Customer {}`,
		`syntax = "proto3"; import "customer.proto"; message Order { Customer customer = 1;%s }`,
		` int32 added%[1]d = 1%[1]d;`, `syntax = "proto3"; message Invoice {}`},
	{sr.TypeJSON, "customer.json", `{"type":"object"}`,
		`{"additionalProperties":false,"properties":{"customer":{"$ref":"customer.json"}%s},"type":"object"}`,
		`,"added%d":{"type":"integer"}`, `{"type":"string"}`},
}

var ctx = context.Background()

func must[T any](value T, err error) T {
	if err != nil {
		log.Panic(err)
	}
	return value
}

func expect[T any](wanted, found T) {
	if !reflect.DeepEqual(wanted, found) {
		log.Panicf("wanted %+v, found %+v", wanted, found)
	}
}

func errorCode[T any](_ T, err error) int {
	var response *sr.ResponseError
	if !errors.As(err, &response) {
		log.Panicf("wanted an error of the registry, found %v", err)
	}
	return response.ErrorCode
}

func (f format) subject(name string) string {
	return fmt.Sprintf("shop-%s-%s", strings.ToLower(f.kind.String()), name)
}

func (f format) evolve(client *sr.Client, round int) {
	customer := must(client.CreateSchema(ctx, f.subject("Customer"), sr.Schema{Schema: f.customer, Type: f.kind}))
	fields := ""
	for number := range round {
		fields += fmt.Sprintf(f.field, number)
	}
	schema := sr.Schema{Schema: fmt.Sprintf(f.order, fields), Type: f.kind,
		References: []sr.SchemaReference{{Name: f.referenceName, Subject: customer.Subject, Version: customer.Version}}}
	expect(true, must(client.CheckCompatibility(ctx, f.subject("value"), -2, schema)).Is)
	order := must(client.CreateSchema(ctx, f.subject("value"), schema))
	expect(round+1, order.Version)
	expect(schema.References, order.References)
	expect(f.kind, order.Type)
	expect(order, must(client.LookupSchema(ctx, order.Subject, schema)))
	expect(order, must(client.SchemaByVersion(ctx, order.Subject, -1)))
	expect(order.Schema, must(client.SchemaByID(ctx, order.ID)))
	expect(order.Schema.Schema, must(client.SchemaTextByID(ctx, order.ID)))
}

func (f format) administer(client *sr.Client, rounds int) {
	subject, incompatible := f.subject("value"), sr.Schema{Schema: f.incompatibleOrder, Type: f.kind}
	expect(rounds, len(must(client.Schemas(ctx, subject))))
	expect(rounds, len(must(client.SchemaReferences(ctx, f.subject("Customer"), 1))))
	verdict := must(client.CheckCompatibility(sr.WithParams(ctx, sr.Verbose), subject, -1, incompatible))
	expect(true, !verdict.Is && len(verdict.Messages) > 0)
	expect(409, errorCode(client.CreateSchema(ctx, subject, incompatible)))

	none := []sr.CompatibilityResult{{Subject: subject, Level: sr.CompatNone}}
	expect(none, client.SetCompatibility(ctx, sr.SetCompatibility{Level: sr.CompatNone}, subject))
	expect(none, client.Compatibility(ctx, subject))
	readOnly := []sr.ModeResult{{Subject: subject, Mode: sr.ModeReadOnly}}
	expect(readOnly, client.SetMode(ctx, sr.ModeReadOnly, subject))
	expect(readOnly, client.Mode(ctx, subject))
	expect(42205, errorCode(client.CreateSchema(ctx, subject, incompatible)))
	expect(nil, client.ResetMode(ctx, subject)[0].Err)
	last := must(client.CreateSchema(ctx, subject, incompatible))
	expect(nil, client.ResetCompatibility(ctx, subject)[0].Err)

	expect(42206, errorCode(client.DeleteSubject(ctx, f.subject("Customer"), sr.SoftDelete)))
	expect(nil, client.DeleteSchema(ctx, subject, last.Version, sr.SoftDelete))
	expect(nil, client.DeleteSchema(ctx, subject, last.Version, sr.HardDelete))
	expect(40403, errorCode(client.SchemaByID(ctx, last.ID)))
	expect(rounds, len(must(client.DeleteSubject(ctx, subject, sr.SoftDelete))))
}

func main() {
	options := []sr.ClientOpt{sr.URLs(strings.Split(os.Args[1], ",")...)}
	if len(os.Args) > 2 {
		authorities := x509.NewCertPool()
		authorities.AppendCertsFromPEM(must(os.ReadFile(os.Args[2])))
		options = append(options, sr.DialTLSConfig(&tls.Config{RootCAs: authorities}), sr.BearerToken(os.Args[3]))
	}
	client := must(sr.NewClient(options...))
	expect(len(formats), len(must(client.SupportedTypes(ctx))))

	input, ended := context.WithCancel(ctx)
	go func() {
		must(io.Copy(io.Discard, os.Stdin))
		ended()
	}()
	rounds := 0
	for ; rounds == 0 || input.Err() == nil; rounds++ {
		for _, format := range formats {
			format.evolve(client, rounds)
		}
		fmt.Println("round", rounds)
		// The pause keeps a subject far below its limit of versions.
		select {
		case <-input.Done():
		case <-time.After(20 * time.Millisecond):
		}
	}
	for _, format := range formats {
		format.administer(client, rounds)
	}
	expect(len(formats), len(must(client.AllSchemas(ctx))))
	expect(2*len(formats), len(must(client.Subjects(sr.WithParams(ctx, sr.ShowDeleted)))))
}
