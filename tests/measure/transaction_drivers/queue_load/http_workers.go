package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
)

const jobsPerTake = 100

type takenJob struct {
	Partition int32
	Offset    int64
	Receipt   string
}

// post returns the jobs in the response, and none once the load has ended.
func post(running context.Context, client *http.Client, url string) []takenJob {
	request, err := http.NewRequestWithContext(running, http.MethodPost, url, nil)
	check(err)
	response, err := client.Do(request)
	if running.Err() != nil {
		return nil
	}
	check(err)
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode != http.StatusOK {
		log.Panic(url, " has returned ", response.Status)
	}
	var jobs []takenJob
	for lines := json.NewDecoder(response.Body); ; {
		var job takenJob
		err := lines.Decode(&job)
		if errors.Is(err, io.EOF) || running.Err() != nil {
			return jobs
		}
		check(err)
		jobs = append(jobs, job)
	}
}

// workByHTTP calls the members in turn, as a load balancer would spread its workers.
func workByHTTP(running context.Context, number int, topic string, delivered *tally) {
	addresses := strings.Split(*servers, ",")
	path := fmt.Sprintf("http://%s/v1/groups/%s/%s/", addresses[number%len(addresses)], topic, topic)
	client := &http.Client{Transport: &http.Transport{}}
	for wait := 0; running.Err() == nil; wait = 60 {
		jobs := post(running, client, fmt.Sprintf("%stake?limit=%d&wait=%ds", path, jobsPerTake, wait))
		if wait == 0 {
			delivered.fetchingWorkers.Add(1)
		}
		if len(jobs) == 0 {
			continue
		}
		records, receipts := make([]*kgo.Record, len(jobs)), make([]string, len(jobs))
		for at, job := range jobs {
			records[at], receipts[at] = &kgo.Record{Partition: job.Partition, Offset: job.Offset}, job.Receipt
		}
		delivered.add(records)
		post(running, client, path+"accept?receipt="+strings.Join(receipts, ","))
	}
}
