// The loads of transaction_cost.py, by franz-go. Each prints its figures as JSON.
//
//	load ADDRESSES TOPIC latency|small|bulk|plain PRODUCERS SECONDS
//	load ADDRESSES TOPIC aborts PRODUCERS ABORTS_OF_EACH
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

var ctx, value = context.Background(), make([]byte, 100)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](result T, err error) T {
	check(err)
	return result
}

// Retries are quick, because by default one retriable error of Kafka's can cost the client 5 s.
func connect(options ...kgo.Opt) *kgo.Client {
	return must(kgo.NewClient(append(options, kgo.SeedBrokers(strings.Split(os.Args[1], ",")...),
		kgo.DefaultProduceTopic(os.Args[2]), kgo.ProducerLinger(0), kgo.DisableClientMetrics(),
		kgo.MetadataMinAge(10*time.Millisecond), kgo.RetryBackoffFn(func(int) time.Duration { return 10 * time.Millisecond }),
		kgo.ProducerBatchCompression(kgo.NoCompression()))...))
}

func write(client *kgo.Client) *kgo.Record {
	return must(client.ProduceSync(ctx, kgo.SliceRecord(value)).First())
}

func milliseconds(since time.Time) float64 { return 1000 * time.Since(since).Seconds() }

// Returns the medians of a plain append, of EndTxn, and of the time from the call of EndTxn to the consumer.
func latency(seconds float64) map[string]float64 {
	plain, producer := connect(), connect(kgo.TransactionalID("latency"))
	took, began := map[string][]float64{}, time.Now()
	var last *kgo.Record
	for time.Since(began).Seconds() < seconds/4 {
		asked := time.Now()
		last = write(plain)
		took["append"] = append(took["append"], milliseconds(asked))
	}
	consumer := connect(kgo.ConsumeTopics(last.Topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.ConsumeResetOffset(kgo.NewOffset().At(last.Offset)))
	arrivals := make(chan time.Time, 1)
	go func() {
		for {
			consumer.PollFetches(ctx).EachRecord(func(*kgo.Record) { arrivals <- time.Now() })
		}
	}()
	for began = <-arrivals; time.Since(began).Seconds() < seconds*3/4; {
		check(producer.BeginTransaction())
		write(producer)
		asked := time.Now()
		check(producer.EndTransaction(ctx, kgo.TryCommit))
		took["end"] = append(took["end"], milliseconds(asked))
		took["consumer"] = append(took["consumer"], 1000*(<-arrivals).Sub(asked).Seconds())
	}
	medians := map[string]float64{}
	for name, times := range took {
		slices.Sort(times)
		medians[name] = times[len(times)/2]
	}
	return medians
}

// Runs one transaction, or 100 ms of the load "plain". Returns the number of records.
func step(client *kgo.Client, load string) (records int64) {
	if load != "plain" {
		check(client.BeginTransaction())
	}
	if load == "bulk" || load == "plain" {
		for began := time.Now(); milliseconds(began) < 100; records++ {
			client.Produce(ctx, kgo.SliceRecord(value), func(_ *kgo.Record, err error) { check(err) })
		}
	} else {
		write(client)
		records = 1
	}
	if load != "plain" {
		check(client.Flush(ctx))
		check(client.EndTransaction(ctx, load != "aborts"))
	}
	return records
}

// Returns the records a second. The clock starts when every producer has taken a first step.
func rate(load string, producers int, limit float64) map[string]float64 {
	clients := make([]*kgo.Client, producers)
	inParallel := func(work func(number int)) {
		var running sync.WaitGroup
		for number := range clients {
			running.Go(func() {
				work(number)
				check(clients[number].Flush(ctx))
			})
		}
		running.Wait()
	}
	var first, records atomic.Int64
	inParallel(func(number int) {
		if load == "plain" {
			clients[number] = connect()
		} else {
			clients[number] = connect(kgo.TransactionalID(fmt.Sprint(load, number)))
		}
		first.Add(step(clients[number], load))
	})
	began := time.Now()
	inParallel(func(number int) {
		for steps := 1.0; load == "aborts" && steps < limit || load != "aborts" && time.Since(began).Seconds() < limit; steps++ {
			records.Add(step(clients[number], load))
		}
	})
	return map[string]float64{"rate": float64(records.Load()) / time.Since(began).Seconds(),
		"records": float64(first.Load() + records.Load())}
}

func main() {
	output, limit := json.NewEncoder(os.Stdout), must(strconv.ParseFloat(os.Args[5], 64))
	if load := os.Args[3]; load == "latency" {
		check(output.Encode(latency(limit)))
	} else {
		check(output.Encode(rate(load, must(strconv.Atoi(os.Args[4])), limit)))
	}
}
