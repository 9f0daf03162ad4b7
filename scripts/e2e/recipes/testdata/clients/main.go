// This program uses the packages that TestClientsGeneratedFromOpenAPIWork makes with oapi-codegen. It prints the same as main.mts.
package main

import (
	"context"
	"fmt"
	"log"
	"net/http"
	"os"
	"strings"

	"example.com/clients/connector"
	"example.com/clients/gate"
	"example.com/clients/registry"
)

func main() {
	ctx := context.Background()
	registerAndResolve(ctx)
	readAtGate(ctx)
	readAtConnector(ctx)
}

func registerAndResolve(ctx context.Context) {
	api := must(registry.NewClientWithResponses(os.Getenv("DCANN_REGISTRY")))
	operation := strings.NewReader(os.Getenv("OPERATION"))
	submitted := must(api.SubmitOperationWithBodyWithResponse(ctx, nil, "application/sd-jwt", operation))
	id := parsed(submitted.JSON201, submitted.Body).Id

	fresh := registry.GetRecordParamsConsistency("linearizable")
	one := must(api.GetRecordWithResponse(ctx, id, &registry.GetRecordParams{Consistency: &fresh}))
	printEndpoints(parsed(one.JSON200, one.Body))

	batch := must(api.ResolveBatchAsJSONWithResponse(ctx, nil, []string{id}))
	for _, line := range parsed(batch.JSON200, batch.Body) {
		printEndpoints(*line.Record)
	}
}

func printEndpoints(provider registry.Record) {
	for _, endpoint := range *provider.Record.Endpoints {
		fmt.Println(endpoint.Url)
	}
}

func readAtGate(ctx context.Context) {
	api := must(gate.NewClientWithResponses(os.Getenv("GATE")))
	refused := must(api.ReadWithResponse(ctx, os.Getenv("FILE")))
	fmt.Println(parsed(refused.ApplicationproblemJSONDefault, refused.Body).Reason)

	issued := must(api.TokenWithFormdataBodyWithResponse(ctx, gate.TokenFormdataRequestBody{
		GrantType:           "client_credentials",
		Scope:               os.Getenv("SCOPE"),
		ClientAssertionType: "urn:ietf:params:oauth:client-assertion-type:jwt-bearer",
		ClientAssertion:     os.Getenv("ASSERTION"),
	}))
	token := parsed(issued.JSON200, issued.Body).AccessToken

	file := must(api.ReadWithResponse(ctx, os.Getenv("FILE"), bearer(token)))
	fmt.Println(string(file.Body))
}

func readAtConnector(ctx context.Context) {
	secret := connector.WithRequestEditorFn(bearer(os.Getenv("CONNECTOR_SECRET")))
	api := must(connector.NewClientWithResponses(os.Getenv("CONNECTOR_API"), secret))

	customers := must(api.ListCustomersWithResponse(ctx, nil))
	id := parsed(customers.JSON200, customers.Body).Customers[0].Id
	files := must(api.ListFilesWithResponse(ctx, id, nil))
	name := parsed(files.JSON200, files.Body).Files[0].Name

	file := must(api.GetFileWithResponse(ctx, id, name, nil))
	fmt.Println(string(file.Body))
}

func bearer(token string) func(context.Context, *http.Request) error {
	return func(_ context.Context, r *http.Request) error {
		r.Header.Set("Authorization", "Bearer "+token)
		return nil
	}
}

// parsed returns what a client has decoded from body. A client leaves that nil if the answer has another status.
func parsed[T any](value *T, body []byte) T {
	if value == nil {
		log.Fatalf("unexpected answer: %s", body)
	}
	return *value
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
