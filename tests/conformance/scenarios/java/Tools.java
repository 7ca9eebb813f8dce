// Apache Kafka's own command-line tools. Each scenario is named after the tool's script.

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.*;
import java.util.regex.Pattern;

final class Tools extends Fixture {
  private static String run(String tool, String words, Object... arguments) throws Exception {
    String line = "--bootstrap-server " + BOOTSTRAP + " " + words.formatted(arguments);
    return Console.run(tool, "", line.trim().split(" "));
  }

  private static void has(String output, String pattern, Object... arguments) {
    String expected = pattern.formatted(arguments);
    check(Pattern.compile(expected).matcher(output).find(), "no " + expected + " in: " + output);
  }

  // For a command that shows a change, which reaches the brokers at different times.
  private static void shows(String pattern, String tool, String words, Object... arguments)
      throws Exception {
    until(tool + " shows " + pattern, () -> {
      String output = run(tool, words, arguments);
      if (!Pattern.compile(pattern).matcher(output).find())
        throw new IllegalStateException(output);
      return true;
    });
  }

  private static Path file(String json, Object... arguments) throws Exception {
    return Files.writeString(
        Files.createTempFile("tool", ".json"), json.replace('\'', '"').formatted(arguments));
  }

  public static void kafkaTopics() throws Exception {
    String topic = unique("topic"), tool = "TopicCommand";
    has(run(tool, "--create --topic %s --partitions 2 --config retention.ms=1234567", topic),
        "Created topic");
    shows("PartitionCount: 2 ReplicationFactor: 3 Configs: .*retention.ms=1234567", tool,
        "--describe --topic %s", topic);
    run(tool, "--alter --topic %s --partitions 3", topic);
    shows("Partition: 2 Leader: \\d Replicas: \\d,\\d,\\d Isr: \\d", tool, "--describe --topic %s",
        topic);
    run(tool, "--delete --topic %s", topic);
    until("the topic is gone", () -> !run(tool, "--list").contains(topic));
  }

  public static void kafkaConsoleProducerAndConsumer() throws Exception {
    String topic = topic(1);
    Console.run("ConsoleProducer", "a\t1\nb\t2\n", "--bootstrap-server", BOOTSTRAP, "--topic",
        topic, "--reader-property", "parse.key=true", "--sync");
    has(run("consumer.ConsoleConsumer",
            "--topic %s --from-beginning --max-messages 2 --formatter-property print.key=true",
            topic),
        "a 1\nb 2\n");
  }

  public static void kafkaConsumerGroups(String protocol) throws Exception {
    String topic = filled(5), group = unique("group"), tool = "consumer.group.ConsumerGroupCommand";
    try (var member = new Member(group, protocol, topic, "client.id", "reader")) {
      shows(group + " " + topic + " 0 5 5 0 \\S+ /127.0.0.1 reader", tool, "--describe --group %s",
          group);
      has(run(tool, "--describe --group %s --members --verbose", group), "reader 1 .*%s:0", topic);
      has(run(tool, "--describe --group %s --state", group), "(range|uniform) Stable 1");
      has(run("GroupsCommand", "--list"), "(?i)%s %s consumer", group, protocol);
    }
    shows("Empty", tool, "--describe --group %s --state", group);
    run(tool, "--group %s --topic %s --reset-offsets --shift-by -2 --execute", group, topic);
    has(run(tool, "--describe --group %s", group), "%s 0 3 5 2", topic);
    has(run(tool, "--delete --group %s", group), "successful");
  }

  public static void kafkaShareGroupsAndConsoleShareConsumer() throws Exception {
    String topic = filled(3), group = Shares.group(), tool = "consumer.group.ShareGroupCommand";
    has(run("consumer.ConsoleShareConsumer", "--topic %s --group %s --max-messages 3", topic,
            group),
        "0\n1\n2\n");
    has(run(tool, "--list"), group);
    shows("Empty 0", tool, "--describe --group %s --state", group);
    run(tool, "--group %s --topic %s --reset-offsets --to-earliest --execute", group, topic);
    has(run(tool, "--describe --group %s", group), "%s %s 0 0 3", group, topic);
    has(run(tool, "--delete-offsets --group %s --topic %s", group, topic), "Successful");
    has(run(tool, "--delete --group %s", group), "successful");
  }

  public static void kafkaGetOffsetsAndDeleteRecords() throws Exception {
    String topic = filled(5);
    var offsets =
        file("{'version':1,'partitions':[{'topic':'%s','partition':0,'offset':2}]}", topic);
    has(run("DeleteRecordsCommand", "--offset-json-file %s", offsets), "low_watermark: 2");
    has(run("GetOffsetShell", "--topic %s --time earliest", topic), "%s:0:2", topic);
    has(run("GetOffsetShell", "--topic %s", topic), "%s:0:5", topic);
  }

  public static void kafkaReassignPartitionsAndLeaderElection() throws Exception {
    String topic = unique("topic"), tool = "reassign.ReassignPartitionsCommand";
    run("TopicCommand", "--create --topic %s --replica-assignment 1:2", topic);
    send(topic, 1, numbers(0, 5));
    var plan =
        file("{'version':1,'partitions':[{'topic':'%s','partition':0,'replicas':[3,1]}]}", topic);
    has(run(tool, "--execute --additional --reassignment-json-file %s", plan),
        "Successfully started");
    shows("is completed", tool, "--verify --preserve-throttles --reassignment-json-file %s", plan);
    run("LeaderElectionCommand", "--election-type preferred --topic %s --partition 0", topic);
    shows("Leader: 3 Replicas: 3,1", "TopicCommand", "--describe --topic %s", topic);
  }

  public static void kafkaAcls() throws Exception {
    String topic = unique("guarded");
    run("AclCommand", "--add --allow-principal User:alice --producer --topic %s", topic);
    shows("principal=User:alice, host=\\*, operation=WRITE, permissionType=ALLOW", "AclCommand",
        "--list --topic %s", topic);
    run("AclCommand", "--remove --force --topic %s", topic);
    until("the ACLs are gone",
        () -> !run("AclCommand", "--list --topic %s", topic).contains("alice"));
  }

  public static void kafkaTransactions() throws Exception {
    String topic = topic(1), id = unique("txn"), tool = "TransactionsCommand";
    try (var producer = Transactions.begin(id, topic, "open")) {
      has(run(tool, "list"), "%s \\d \\d+ Ongoing", id);
      has(run(tool, "describe --transactional-id %s", id), "Ongoing .* %s-0", topic);
      has(run(tool, "describe-producers --topic %s --partition 0", topic), " 0 \n");
      run(tool, "forceTerminateTransaction --transactionalId %s", id);
      shows(id + " \\d \\d+ (Empty|CompleteAbort)", tool, "list");
    }
  }

  public static void kafkaLogDirs() throws Exception {
    String topic = filled(1);
    has(run("LogDirsCommand", "--describe --topic-list %s", topic), "\"partition\":\"%s-0\"",
        topic);
  }

  public static void kafkaCluster() throws Exception {
    has(Console.run("ClusterTool", "", "cluster-id", "-b", BOOTSTRAP), "Cluster ID: \\S{22}");
    has(Console.run("ClusterTool", "", "list-endpoints", "-b", BOOTSTRAP),
        "3 127.0.0.1 \\d+ 3 unfenced");
  }

  public static void kafkaFeatures() throws Exception {
    has(run("FeatureCommand", "describe"), "metadata.version .* FinalizedVersionLevel: 4\\.");
  }

  public static void kafkaMetadataQuorum() throws Exception {
    has(run("MetadataQuorumCommand", "describe --status"), "LeaderId: 1");
    has(run("MetadataQuorumCommand", "describe --replication"), "Leader");
  }

  public static void kafkaBrokerApiVersions() throws Exception {
    has(run("BrokerApiVersionsCommand", ""), "Produce\\(0\\): 0 to 13 \\[usable: 13\\]");
  }

  public static void kafkaProducerAndConsumerPerfTest() throws Exception {
    String topic = topic(2);
    has(run("ProducerPerformance", "--topic %s --num-records 500 --record-size 100 --throughput -1",
            topic),
        "500 records sent");
    has(run("ConsumerPerformance", "--topic %s --num-records 500 --timeout 60000", topic),
        " 500, ");
  }

  public static void clientCompatibilityTest() throws Exception {
    // The tool creates this topic, so a second attempt must delete it first.
    if (admin.listTopics().names().get().contains("newtopic"))
      admin.deleteTopics(List.of("newtopic")).all().get();
    String supported = " --offsets-for-times-supported true --cluster-id-supported true"
        + " --expect-record-too-large-exception false --create-topics-supported true"
        + " --describe-acls-supported true --describe-configs-supported true"
        + " --idempotent-producer-supported true";
    has(run("ClientCompatibilityTest", "--topic %s --num-cluster-nodes 3" + supported, topic(1)),
        "SUCCESS");
  }
}
