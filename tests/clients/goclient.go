// Produces to and consumes from partition 0 of a topic with kafka-go or Sarama.
//
//	goclient CLIENT produce BOOTSTRAP TOPIC CODEC KEY:TIMESTAMP_MS...
//	goclient CLIENT consume BOOTSTRAP TOPIC COUNT
//	goclient CLIENT group   BOOTSTRAP TOPIC COUNT GROUP
//	goclient franz-go copy  BOOTSTRAP INPUT OUTPUT TRANSACTIONAL_ID
//	goclient franz-go member BOOTSTRAP TOPIC GROUP
//	goclient franz-go share BOOTSTRAP TOPIC GROUP
//	goclient franz-go schemas BOOTSTRAP TOPIC REGISTRY_URLS
//	goclient franz-go tls   BOOTSTRAP TOPIC CA_FILE [KEYSTORE_FILE]
//	goclient franz-go sasl  BOOTSTRAP TOPIC CA_FILE MECHANISM USER SECRET
//
// CLIENT is kafka-go, sarama or, for produce only, kafka-go-conn (kafka-go's low-level API, which
// has its own batch encoder). consume and group print "OFFSET KEY TIMESTAMP_MS" for each record.
// group commits what it has printed. copy, member and share run until they are killed.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/IBM/sarama"
	kafka "github.com/segmentio/kafka-go"
)

const timeout = 30 * time.Second

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func show(offset int64, key []byte, timestamp time.Time) {
	fmt.Println(offset, string(key), timestamp.UnixMilli())
}

func parseRecords(words []string) (records []kafka.Message) {
	for _, word := range words {
		key, ms, _ := strings.Cut(word, ":")
		records = append(records, kafka.Message{
			Key:   []byte(key),
			Value: []byte(strings.Repeat(key, 200)),
			Time:  time.UnixMilli(must(strconv.ParseInt(ms, 10, 64))),
		})
	}
	return records
}

func kafkaGoProduce(brokers []string, topic, codec string, records []kafka.Message, conn bool) {
	var compression kafka.Compression
	check(compression.UnmarshalText([]byte(codec)))
	if conn {
		leader := must(kafka.DialLeader(context.Background(), "tcp", brokers[0], topic, 0))
		must(leader.WriteCompressedMessages(compression.Codec(), records...))
		return
	}
	writer := kafka.Writer{Addr: kafka.TCP(brokers...), Topic: topic, Compression: compression,
		BatchSize: len(records), RequiredAcks: kafka.RequireAll}
	check(writer.WriteMessages(context.Background(), records...))
}

func kafkaGoConsume(brokers []string, topic, group string, count int) {
	reader := kafka.NewReader(kafka.ReaderConfig{Brokers: brokers, Topic: topic, GroupID: group,
		MaxWait: 100 * time.Millisecond, JoinGroupBackoff: 100 * time.Millisecond})
	for range count {
		record := must(reader.ReadMessage(context.Background()))
		show(record.Offset, record.Key, record.Time)
	}
	check(reader.Close())
}

func saramaConfig() *sarama.Config {
	config := sarama.NewConfig()
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Producer.Return.Successes = true
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	config.Consumer.MaxWaitTime = 100 * time.Millisecond
	config.Metadata.Retry.Max = 20
	secureSarama(config)
	return config
}

func saramaProduce(brokers []string, topic, codec string, records []kafka.Message) {
	config := saramaConfig()
	config.Producer.Flush.Messages = len(records)
	config.Producer.Flush.Frequency = time.Second
	check(config.Producer.Compression.UnmarshalText([]byte(codec)))
	var messages []*sarama.ProducerMessage
	for _, record := range records {
		messages = append(messages, &sarama.ProducerMessage{Topic: topic, Timestamp: record.Time,
			Key: sarama.ByteEncoder(record.Key), Value: sarama.ByteEncoder(record.Value)})
	}
	check(must(sarama.NewSyncProducer(brokers, config)).SendMessages(messages))
}

func saramaConsume(brokers []string, topic string, count int) {
	consumer := must(sarama.NewConsumer(brokers, saramaConfig()))
	partition := must(consumer.ConsumePartition(topic, 0, sarama.OffsetOldest))
	for range count {
		record := <-partition.Messages()
		show(record.Offset, record.Key, record.Timestamp)
	}
}

// A group member that leaves after so many records.
type member int

func (member) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (member) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (count member) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for range count {
		record := <-claim.Messages()
		show(record.Offset, record.Key, record.Timestamp)
		session.MarkMessage(record, "")
	}
	session.Commit()
	return nil
}

func saramaGroup(brokers []string, topic, group string, count int) {
	consumer := must(sarama.NewConsumerGroup(brokers, group, saramaConfig()))
	check(consumer.Consume(context.Background(), []string{topic}, member(count)))
	check(consumer.Close())
}

func main() {
	deadline := time.AfterFunc(timeout, func() { log.Fatal("not finished after ", timeout) })
	client, action, topic, rest := os.Args[1], os.Args[2], os.Args[4], os.Args[5:]
	brokers := strings.Split(os.Args[3], ",")
	switch client + " " + action {
	case "kafka-go produce", "kafka-go-conn produce":
		kafkaGoProduce(brokers, topic, rest[0], parseRecords(rest[1:]), client == "kafka-go-conn")
	case "kafka-go consume":
		kafkaGoConsume(brokers, topic, "", must(strconv.Atoi(rest[0])))
	case "kafka-go group":
		kafkaGoConsume(brokers, topic, rest[1], must(strconv.Atoi(rest[0])))
	case "sarama produce":
		saramaProduce(brokers, topic, rest[0], parseRecords(rest[1:]))
	case "sarama consume":
		saramaConsume(brokers, topic, must(strconv.Atoi(rest[0])))
	case "sarama group":
		saramaGroup(brokers, topic, rest[1], must(strconv.Atoi(rest[0])))
	case "franz-go copy":
		deadline.Stop()
		franzCopy(brokers, topic, rest[0], rest[1])
	case "franz-go member":
		deadline.Stop()
		franzMember(brokers, topic, rest[0])
	case "franz-go share":
		deadline.Stop()
		franzShare(brokers, topic, rest[0])
	case "franz-go schemas":
		deadline.Stop()
		franzSchemas(brokers, topic, rest[0])
	case "franz-go tls":
		franzOverTLS(brokers, topic, rest)
	case "franz-go sasl":
		franzWithLogin(brokers, topic, rest[0], rest[1], rest[2], rest[3])
	default:
		log.Fatal("unknown client or action: ", client, " ", action)
	}
}
