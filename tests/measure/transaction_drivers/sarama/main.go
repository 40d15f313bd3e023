// Sarama as a `Copier` of transaction_programs.py.
//
//	sarama ADDRESSES INPUT NAME
package main

import (
	"context"
	"log"
	"os"
	"strings"
	"sync"

	"github.com/IBM/sarama"
)

func check(err error) {
	if err != nil {
		log.Panic(err)
	}
}

// Each partition has a goroutine, and they take turns with the producer.
type copier struct {
	sync.Mutex
	sarama.SyncProducer
	name string
}

func (*copier) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (*copier) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (c *copier) ConsumeClaim(_ sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for order := range claim.Messages() {
		if strings.HasSuffix(string(order.Value), "0") {
			c.copy(order, c.AbortTxn)
		}
		c.copy(order, c.CommitTxn)
	}
	return nil
}

func (c *copier) copy(order *sarama.ConsumerMessage, end func() error) {
	c.Lock()
	check(c.BeginTxn())
	_, _, err := c.SendMessage(&sarama.ProducerMessage{Topic: c.name, Value: sarama.ByteEncoder(order.Value)})
	check(err)
	check(c.AddMessageToTxn(order, c.name, nil))
	check(end())
	c.Unlock()
}

func main() {
	sarama.Logger = log.Default()
	brokers, name, config := strings.Split(os.Args[1], ","), os.Args[3], sarama.NewConfig()
	config.Net.MaxOpenRequests = 1
	config.Producer.Idempotent = true
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Producer.Retry.Max = 100
	config.Producer.Return.Successes = true
	config.Producer.Transaction.ID = name
	config.Consumer.Group.InstanceId = "only"
	config.Consumer.IsolationLevel = sarama.ReadCommitted
	config.Consumer.Offsets.AutoCommit.Enable = false
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	producer, err := sarama.NewSyncProducer(brokers, config)
	check(err)
	group, err := sarama.NewConsumerGroup(brokers, name, config)
	check(err)
	for {
		check(group.Consume(context.Background(), []string{os.Args[2]}, &copier{SyncProducer: producer, name: name}))
	}
}
