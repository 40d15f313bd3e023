// franz-go as a member for client_drivers.py, which describes the arguments.
package main

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"log"
	"os"
	"strings"

	"drivers/login"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"
)

func check(err error) {
	if err != nil {
		log.Panic(err)
	}
}

func printer(verb string) func(context.Context, *kgo.Client, map[string][]int32) {
	return func(_ context.Context, _ *kgo.Client, partitions map[string][]int32) {
		for _, partition := range partitions["orders"] {
			fmt.Println(verb, partition)
		}
	}
}

func options(ctx context.Context) []kgo.Opt {
	all := []kgo.Opt{kgo.SeedBrokers(strings.Split(os.Args[1], ",")...), kgo.ConsumerGroup(os.Args[2]),
		kgo.ClientID(os.Args[2]), kgo.ConsumeRegex(),
		kgo.ConsumeTopics("orders.*"), kgo.DefaultProduceTopic("copies"), kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.OnPartitionsAssigned(printer("got")), kgo.OnPartitionsRevoked(printer("gave")),
		kgo.OnPartitionsLost(printer("gave")), kgo.WithLogger(kgo.BasicLogger(os.Stderr, kgo.LogLevelWarn, nil))}
	if os.Args[4] == "consumer" {
		all = append(all, kgo.WithContext(context.WithValue(ctx, "opt_in_kafka_next_gen_balancer_beta", true)))
	}
	if strings.HasPrefix(os.Args[3], "static") {
		all = append(all, kgo.InstanceID(os.Args[3]))
	}
	if len(os.Args) > 5 {
		check(os.Setenv("SSL_CERT_FILE", os.Args[5]))
		all = append(all, kgo.DialTLSConfig(&tls.Config{}), kgo.SASL(plain.Auth{User: "any", Pass: os.Args[6]}.AsMechanism()))
	}
	return append(all, login.ByJWT()...)
}

func handle(fetches kgo.Fetches) (copies []*kgo.Record) {
	for _, order := range fetches.Records() {
		fmt.Println("handled", string(order.Value))
		copies = append(copies, kgo.SliceRecord(order.Value))
	}
	return copies
}

func main() {
	ctx := context.Background()
	running, stop := context.WithCancel(ctx)
	go func() {
		_, _ = io.ReadAll(os.Stdin)
		stop()
	}()
	if os.Args[2] != "copiers" {
		client, err := kgo.NewClient(options(ctx)...)
		check(err)
		defer client.Close()
		for running.Err() == nil {
			for _, order := range handle(client.PollFetches(running)) {
				if os.Args[2] == "forwarders" {
					record := &kgo.Record{Topic: "forwarded", Value: fmt.Appendf(nil, "%s %s", os.Args[3], order.Value)}
					client.Produce(ctx, record, func(_ *kgo.Record, err error) { check(err) })
				}
			}
		}
		check(client.Flush(ctx))
		return
	}
	session, err := kgo.NewGroupTransactSession(append(options(ctx), kgo.TransactionalID(os.Args[3]))...)
	check(err)
	defer session.Close()
	for running.Err() == nil {
		copies := handle(session.PollFetches(running))
		check(session.Begin())
		_, err = session.End(ctx, session.ProduceSync(ctx, copies...).FirstErr() == nil)
		check(err)
	}
}
