package main

import (
	"context"
	"fmt"
	"os/signal"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// A member with the consumer protocol (KIP-848). It prints what tests/harness/member.py prints.
func franzMember(brokers []string, topic, group string) {
	say := func(word string) func(context.Context, *kgo.Client, map[string][]int32) {
		return func(_ context.Context, _ *kgo.Client, partitions map[string][]int32) {
			line := word
			for _, partition := range partitions[topic] {
				line += fmt.Sprint(" ", partition)
			}
			fmt.Println(line)
		}
	}
	client := must(kgo.NewClient(secureFranz(
		kgo.SeedBrokers(brokers...), kgo.ConsumeTopics(topic), kgo.ConsumerGroup(group), kgo.ClientID("franz-go"),
		kgo.ServerSideBalancer(),
		kgo.DisableAutoCommit(), kgo.BlockRebalanceOnPoll(), kgo.FetchMaxWait(100*time.Millisecond),
		kgo.MetadataMinAge(200*time.Millisecond), kgo.OnPartitionsAssigned(say("assigned")),
		kgo.OnPartitionsRevoked(say("revoked")), kgo.OnPartitionsLost(say("lost")))...))
	stopping, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	for stopping.Err() == nil {
		records := client.PollRecords(stopping, 100).Records()
		for _, record := range records {
			fmt.Println("record", record.Partition, record.Offset)
		}
		if err := client.CommitRecords(context.Background(), records...); err != nil {
			fmt.Println("refused", err)
		}
		client.AllowRebalance()
	}
	client.Close()
}
