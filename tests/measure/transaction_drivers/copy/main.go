// franz-go copies the topic INPUT to the topic NAME, and aborts every tenth transaction.
//
//	copy ADDRESSES INPUT NAME TRANSACTION_VERSION
package main

import (
	"context"
	"log"
	"os"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kversion"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	ctx, name := context.Background(), os.Args[3]
	versions := map[string]*kversion.Versions{"1": kversion.V3_7_0(), "2": kversion.Stable()}[os.Args[4]]
	session, err := kgo.NewGroupTransactSession(kgo.SeedBrokers(strings.Split(os.Args[1], ",")...),
		kgo.MaxVersions(versions), kgo.TransactionalID(name), kgo.DefaultProduceTopic(name), kgo.ConsumerGroup(name),
		kgo.InstanceID("only"), kgo.ConsumeTopics(os.Args[2]), kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.WithLogger(kgo.BasicLogger(os.Stderr, kgo.LogLevelInfo, nil)))
	check(err)
	// This fences the previous instance, whose staged offsets would otherwise block the group until their timeout.
	_, _, err = session.Client().ProducerID(ctx)
	check(err)
	for count := 1; ; count++ {
		var copies []*kgo.Record
		for _, order := range session.PollFetches(ctx).Records() {
			copies = append(copies, kgo.KeySliceRecord(order.Key, order.Value))
		}
		check(session.Begin())
		failure := session.ProduceSync(ctx, copies...).FirstErr()
		_, err = session.End(ctx, failure == nil && count%10 != 0)
		check(err)
	}
}
