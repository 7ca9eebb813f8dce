import static org.apache.kafka.clients.admin.AlterConfigOp.OpType.*;
import static org.apache.kafka.common.config.ConfigResource.Type.*;

import java.util.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.*;
import org.apache.kafka.common.acl.*;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.*;
import org.apache.kafka.common.quota.*;
import org.apache.kafka.common.resource.*;

final class Administration extends Fixture {
  private static void refused(Class<? extends Exception> expected, NewTopic topic) {
    fails(expected, () -> admin.createTopics(List.of(topic)).all().get());
  }

  private static List<Integer> replicas(String topic) throws Exception {
    return describe(topic).partitions().get(0).replicas().stream().map(Node::id).toList();
  }

  public static void invalidTopicsAreRefused() throws Exception {
    refused(TopicExistsException.class, new NewTopic(topic(1), 1, (short) 1));
    refused(InvalidTopicException.class, new NewTopic("a b", 1, (short) 1));
    refused(InvalidPartitionsException.class, new NewTopic(unique("t"), 0, (short) 1));
    refused(InvalidReplicationFactorException.class, new NewTopic(unique("t"), 1, (short) 4));
    refused(InvalidReplicaAssignmentException.class,
        new NewTopic(unique("t"), Map.of(0, List.of(1, 1))));
    refused(InvalidConfigurationException.class,
        new NewTopic(unique("t"), 1, (short) 1).configs(Map.of("retention.ms", "soon")));
  }

  public static void topicsById() throws Exception {
    String topic = topic(2);
    var ids = TopicCollection.ofTopicIds(List.of(describe(topic).topicId()));
    equal(topic, admin.describeTopics(ids).allTopicIds().get().values().iterator().next().name());
    admin.deleteTopics(ids).all().get();
    fails(UnknownTopicIdException.class, () -> admin.deleteTopics(ids).all().get());
  }

  public static void describeTopicsInPages() throws Exception {
    var topics = List.of(topic(3), topic(2));
    var options = new DescribeTopicsOptions().partitionSizeLimitPerResponse(2);
    var described = admin.describeTopics(topics, options).allTopicNames().get();
    equal(List.of(3, 2), topics.stream().map(t -> described.get(t).partitions().size()).toList());
  }

  public static void partitionsOnlyGrow() throws Exception {
    String topic = topic(2);
    admin.createPartitions(Map.of(topic, NewPartitions.increaseTo(3))).all().get();
    until("it has grown", () -> describe(topic).partitions().size() == 3);
    fails(InvalidPartitionsException.class,
        () -> admin.createPartitions(Map.of(topic, NewPartitions.increaseTo(2))).all().get());
  }

  public static void topicSettings() throws Exception {
    var topic = new ConfigResource(TOPIC, topic(1, "retention.ms", "1000000"));
    equal(ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG,
        configOf(topic).get("retention.ms").source());
    alter(topic, APPEND, "cleanup.policy", "compact");
    alter(topic, DELETE, "retention.ms", null);
    until("both are changed",
        ()
            -> configOf(topic).get("cleanup.policy").value().equals("delete,compact")
            && configOf(topic).get("retention.ms").isDefault());
    fails(InvalidConfigurationException.class, () -> alter(topic, SET, "no.such.key", "1"));
  }

  public static void brokerSettings() throws Exception {
    set(BROKER, "", "log.cleaner.delete.retention.ms", "90000000");
    set(BROKER, "2", "leader.replication.throttled.rate", "900000000");
    equal("2", configOf(new ConfigResource(BROKER, "2")).get("broker.rack").value());
  }

  public static void brokerThreadCounts() throws Exception {
    set(BROKER, "3", "num.io.threads", "5");
  }

  public static void brokerLoggers() throws Exception {
    check(configOf(new ConfigResource(BROKER_LOGGER, "1")) != null, "no loggers");
  }

  public static void clientMetricsSubscriptions() throws Exception {
    set(CLIENT_METRICS, unique("metrics"), "interval.ms", "60000");
  }

  public static void describeClusterQuorumAndFeatures() throws Exception {
    equal(List.of("1", "2", "3"),
        sorted(admin.describeCluster().nodes().get().stream().map(Node::rack).toList()));
    var quorum = admin.describeMetadataQuorum().quorumInfo().get();
    equal(List.of(1, 1), List.of(quorum.leaderId(), quorum.voters().size()));
    var features = admin.describeFeatures().featureMetadata().get().finalizedFeatures();
    equal((short) 2, features.get("transaction.version").maxVersionLevel());
    equal((short) 1, features.get("group.version").maxVersionLevel());
    equal((short) 2, features.get("share.version").maxVersionLevel());
  }

  public static void describeLogDirectories() throws Exception {
    var partition = first(filled(10));
    var directories = admin.describeLogDirs(List.of(1)).allDescriptions().get().get(1);
    var directory = directories.values().iterator().next();
    check(directory.replicaInfos().get(partition).size() > 0, "the replica is empty");
    check(directory.totalBytes().getAsLong() > 0, "the disk has no size");
  }

  public static void reassignAndElectLeader() throws Exception {
    String topic = unique("moved");
    admin.createTopics(List.of(new NewTopic(topic, Map.of(0, List.of(1, 2))))).all().get();
    send(topic, 1, numbers(0, 10));
    var target = Optional.of(new NewPartitionReassignment(List.of(3, 1)));
    admin.alterPartitionReassignments(Map.of(first(topic), target)).all().get();
    until("it has moved", () -> replicas(topic).equals(List.of(3, 1)));
    equal(Map.of(), admin.listPartitionReassignments(Set.of(first(topic))).reassignments().get());
    admin.electLeaders(ElectionType.PREFERRED, Set.of(first(topic))).partitions().get();
    until("broker 3 leads", () -> describe(topic).partitions().get(0).leader().id() == 3);
    equal(numbers(0, 10), values(read(topic, 10)));
    fails(NoReassignmentInProgressException.class,
        ()
            -> admin.alterPartitionReassignments(Map.of(first(topic), Optional.empty()))
                .all()
                .get());
  }

  public static void aclsAreEnforced() throws Exception {
    String topic = topic(1);
    var resource = new ResourcePattern(ResourceType.TOPIC, topic, PatternType.LITERAL);
    var acl = new AclBinding(resource,
        new AccessControlEntry("User:*", "*", AclOperation.READ, AclPermissionType.ALLOW));
    admin.createAcls(List.of(acl)).all().get();
    var options = new DescribeTopicsOptions().includeAuthorizedOperations(true);
    until("only reading is allowed",
        ()
            -> admin.describeTopics(List.of(topic), options)
                .allTopicNames()
                .get()
                .get(topic)
                .authorizedOperations()
                .equals(Set.of(AclOperation.READ, AclOperation.DESCRIBE)));
    try (var producer = producer()) {
      until("writing is denied", () -> {
        try {
          producer.send(new ProducerRecord<>(topic, "v")).get();
          return false;
        } catch (java.util.concurrent.ExecutionException error) {
          return error.getCause() instanceof TopicAuthorizationException;
        }
      });
    }
    equal(List.of(acl), List.copyOf(admin.deleteAcls(List.of(acl.toFilter())).all().get()));
  }

  public static void quotasThrottleAProducer() throws Exception {
    String topic = topic(1), client = unique("client");
    var entity = new ClientQuotaEntity(Map.of(ClientQuotaEntity.CLIENT_ID, client));
    var limit = new ClientQuotaAlteration.Op("producer_byte_rate", 20_000.0);
    admin.alterClientQuotas(List.of(new ClientQuotaAlteration(entity, List.of(limit)))).all().get();
    var filter = ClientQuotaFilter.containsOnly(
        List.of(ClientQuotaFilterComponent.ofEntity(ClientQuotaEntity.CLIENT_ID, client)));
    until("the quota is stored",
        ()
            -> admin.describeClientQuotas(filter).entities().get().equals(
                Map.of(entity, Map.of("producer_byte_rate", 20_000.0))));
    try (var producer = producer("client.id", client)) {
      until("the producer is throttled", () -> {
        producer.send(new ProducerRecord<>(topic, "v".repeat(30_000))).get();
        return producer.metrics().values().stream().anyMatch(metric
            -> metric.metricName().name().equals("produce-throttle-time-max")
                && (double) metric.metricValue() > 0);
      });
    }
  }

  public static void scramCredentials() throws Exception {
    String user = unique("user");
    var info = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 8192);
    admin.alterUserScramCredentials(List.of(new UserScramCredentialUpsertion(user, info, "secret")))
        .all()
        .get();
    until("the user exists",
        ()
            -> admin.describeUserScramCredentials(List.of(user))
                .description(user)
                .get()
                .credentialInfos()
                .equals(List.of(info)));
    List<UserScramCredentialAlteration> deletion =
        List.of(new UserScramCredentialDeletion(user, ScramMechanism.SCRAM_SHA_256));
    admin.alterUserScramCredentials(deletion).all().get();
    fails(ResourceNotFoundException.class,
        () -> admin.alterUserScramCredentials(deletion).all().get());
  }
}
