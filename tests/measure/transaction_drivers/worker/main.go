// franz-go as a worker for client_drivers.py, which describes the arguments and the jobs.
package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"os"
	"strings"
	"time"

	"drivers/login"
	"github.com/twmb/franz-go/pkg/kgo"
)

func check(err error) {
	if err != nil {
		log.Panic(err)
	}
}

func exists(file string) bool {
	_, err := os.Stat(file)
	return err == nil
}

func handle(client *kgo.Client, job *kgo.Record) kgo.AckStatus {
	fmt.Printf("attempt %s#%d\nhandled %[1]s\n", job.Value, job.DeliveryCount())
	kind, file, _ := strings.Cut(string(job.Value), ":")
	for (kind == "stuck" || kind == "slow") && !exists(file) {
		time.Sleep(100 * time.Millisecond)
		if kind == "slow" {
			job.Ack(kgo.AckRenew)
			check(client.FlushAcks(context.Background()))
			fmt.Println("renewed", string(job.Value))
		}
	}
	if kind == "hopeless" || (kind == "flaky" && job.DeliveryCount() < 3) {
		return kgo.AckRelease
	}
	if kind == "invalid" {
		return kgo.AckReject
	}
	return kgo.AckAccept
}

func main() {
	running, stop := context.WithCancel(context.Background())
	go func() {
		_, _ = io.ReadAll(os.Stdin)
		stop()
	}()
	client, err := kgo.NewClient(append(login.ByJWT(), kgo.SeedBrokers(strings.Split(os.Args[1], ",")...),
		kgo.ShareGroup(os.Args[2]), kgo.ClientID(os.Args[2]), kgo.ConsumeTopics("orders"),
		kgo.WithLogger(kgo.BasicLogger(os.Stderr, kgo.LogLevelWarn, nil)))...)
	check(err)
	defer client.Close()
	isExplicit := os.Args[3] == "explicit"
	for running.Err() == nil {
		fetches := client.PollFetches(running)
		// The client reports errors here that it also recovers from.
		fetches.EachError(func(topic string, partition int32, err error) { log.Println(topic, partition, err) })
		for _, job := range fetches.Records() {
			if outcome := handle(client, job); isExplicit {
				job.Ack(outcome)
			}
		}
		if isExplicit {
			check(client.FlushAcks(context.Background()))
		}
	}
}
