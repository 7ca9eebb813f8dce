import java.util.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.*;

final class Groups extends Fixture {
  private static ConsumerGroupDescription described(String group) throws Exception {
    return admin.describeConsumerGroups(List.of(group)).all().get().get(group);
  }

  private static Map<TopicPartition, OffsetAndMetadata> offsets(String group) throws Exception {
    return admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get();
  }

  // Sends new records, and checks that the members receive exactly those.
  private static void deliver(String topic, int from, Member... members) throws Exception {
    for (Member member : members) member.values.clear();
    var sent = numbers(from, from + 8);
    send(topic, 4, sent);
    until("all records arrive",
        () -> Arrays.stream(members).mapToInt(member -> member.values.size()).sum() >= 8);
    equal(sorted(sent),
        sorted(Arrays.stream(members).flatMap(member -> member.values.stream()).toList()));
  }

  public static void membersJoinAndLeave(String protocol) throws Exception {
    String topic = topic(4), group = unique("group");
    try (var stays = new Member(group, protocol, topic)) {
      Member.share(4, stays);
      deliver(topic, 0, stays);
      try (var leaves = new Member(group, protocol, topic)) {
        Member.share(4, stays, leaves);
        deliver(topic, 8, stays, leaves);
      }
      Member.share(4, stays);
      deliver(topic, 16, stays);
    }
  }

  public static void incrementalRebalance(String protocol) throws Exception {
    String topic = topic(4), group = unique("group");
    Object[] assignor = protocol.equals("classic")
        ? new Object[] {"partition.assignment.strategy", CooperativeStickyAssignor.class.getName()}
        : new Object[] {"group.remote.assignor", "uniform"};
    try (var old = new Member(group, protocol, topic, assignor)) {
      Member.share(4, old);
      try (var added = new Member(group, protocol, topic, assignor)) {
        Member.share(4, old, added);
        equal(2, old.revocations.get());
      }
    }
  }

  public static void staticMemberRestartsWithoutARebalance(String protocol) throws Exception {
    String topic = topic(4), group = unique("group");
    try (var other = new Member(group, protocol, topic, "group.instance.id", "a")) {
      Set<TopicPartition> before;
      try (var member = new Member(group, protocol, topic, "group.instance.id", "b")) {
        Member.share(4, other, member);
        before = member.owned;
      }
      other.revocations.set(0);
      try (var member = new Member(group, protocol, topic, "group.instance.id", "b")) {
        Member.share(4, other, member);
        equal(before, member.owned);
        equal(0, other.revocations.get());
      }
    }
  }

  public static void duplicateInstanceId(String protocol) throws Exception {
    String topic = topic(1), group = unique("group");
    try (var old = new Member(group, protocol, topic, "group.instance.id", "a")) {
      Member.share(1, old);
      try (var added = new Member(group, protocol, topic, "group.instance.id", "a")) {
        boolean classic = protocol.equals("classic");
        Member loser = classic ? old : added;
        until("one is fenced", () -> loser.error != null);
        fails(classic ? FencedInstanceIdException.class : UnreleasedInstanceIdException.class,
            () -> { throw loser.error; });
      }
    }
  }

  public static void removeStaticMember(String protocol) throws Exception {
    String topic = topic(1), group = unique("group");
    try (var member = new Member(group, protocol, topic, "group.instance.id", "a")) {
      Member.share(1, member);
    }
    equal(1, described(group).members().size());
    var options = new RemoveMembersFromConsumerGroupOptions(List.of(new MemberToRemove("a")));
    admin.removeMembersFromConsumerGroup(group, options).all().get();
    until("the group is empty", () -> described(group).groupState() == GroupState.EMPTY);
  }

  public static void addedPartitionsAreAssigned(String protocol) throws Exception {
    String topic = topic(1);
    try (var member = new Member(unique("group"), protocol, topic, "metadata.max.age.ms", 1000)) {
      Member.share(1, member);
      admin.createPartitions(Map.of(topic, NewPartitions.increaseTo(3))).all().get();
      Member.share(3, member);
    }
  }

  public static void commitsWithMetadata(String protocol) throws Exception {
    String topic = filled(10), group = unique("group");
    var commit = Map.of(first(topic), new OffsetAndMetadata(6, Optional.of(0), "näme"));
    try (var consumer = consumer("group.id", group, "group.protocol", protocol)) {
      consumer.subscribe(List.of(topic));
      poll(consumer, 10);
      consumer.commitSync(commit);
      var tooLong = Map.of(first(topic), new OffsetAndMetadata(7, "m".repeat(5000)));
      fails(OffsetMetadataTooLarge.class, () -> consumer.commitSync(tooLong));
    }
    equal(commit, offsets(group));
    try (var consumer = consumer("group.id", group, "group.protocol", protocol)) {
      consumer.subscribe(List.of(topic));
      equal(numbers(6, 10), values(poll(consumer, 4)));
    }
  }

  public static void describeListAndDeleteGroup(String protocol) throws Exception {
    String topic = filled(3), group = unique("group");
    var moved = Map.of(first(topic), new OffsetAndMetadata(1));
    try (var member = new Member(group, protocol, topic, "client.id", "reader")) {
      until("the member has read", () -> member.values.size() == 3);
      until("the group is stable", () -> described(group).groupState() == GroupState.STABLE);
      equal(GroupType.parse(protocol), described(group).type());
      var only = described(group).members().iterator().next();
      equal(List.of("reader", "/127.0.0.1", Set.of(first(topic))),
          List.of(only.clientId(), only.host(), only.assignment().topicPartitions()));
      var filter = new ListGroupsOptions()
                       .withTypes(Set.of(GroupType.parse(protocol)))
                       .inGroupStates(Set.of(GroupState.STABLE));
      check(admin.listGroups(filter).all().get().stream().anyMatch(g -> g.groupId().equals(group)),
          "the group is not listed");
      fails(GroupNotEmptyException.class,
          () -> admin.deleteConsumerGroups(List.of(group)).all().get());
      fails(GroupSubscribedToTopicException.class,
          () -> admin.deleteConsumerGroupOffsets(group, Set.of(first(topic))).all().get());
      fails(UnknownMemberIdException.class,
          () -> admin.alterConsumerGroupOffsets(group, moved).all().get());
    }
    until("the group is empty", () -> described(group).groupState() == GroupState.EMPTY);
    admin.alterConsumerGroupOffsets(group, moved).all().get();
    equal(moved, offsets(group));
    admin.deleteConsumerGroups(List.of(group)).all().get();
    equal(Map.of(), offsets(group));
    fails(GroupIdNotFoundException.class, () -> described(group));
  }

  public static void liveMigrationBetweenProtocols() throws Exception {
    String topic = topic(4), group = unique("group");
    try (var classic = new Member(group, "classic", topic)) {
      Member.share(4, classic);
      deliver(topic, 0, classic);
      try (var modern = new Member(group, "consumer", topic)) {
        Member.share(4, classic, modern);
        equal(GroupType.CONSUMER, described(group).type());
        deliver(topic, 8, classic, modern);
      }
      Member.share(4, classic);
      until("the group is classic", () -> described(group).type() == GroupType.CLASSIC);
      deliver(topic, 16, classic);
    }
  }

  public static void brokerSideRangeAssignor() throws Exception {
    String topic = topic(4), group = unique("group");
    try (var one = new Member(group, "consumer", topic, "group.remote.assignor", "range");
        var two = new Member(group, "consumer", topic, "group.remote.assignor", "range")) {
      Member.share(4, one, two);
      equal("range", described(group).partitionAssignor());
    }
    try (var member = new Member(group, "consumer", topic, "group.remote.assignor", "absent")) {
      until("the member fails", () -> member.error != null);
      fails(UnsupportedAssignorException.class, () -> { throw member.error; });
    }
  }

  public static void brokerSideRegularExpression() throws Exception {
    String prefix = unique("matched");
    send(create(prefix + "-a", 1), 1, List.of("a"));
    try (var consumer = consumer("group.id", unique("group"), "group.protocol", "consumer")) {
      consumer.subscribe(new SubscriptionPattern(prefix + "-.*"));
      equal(List.of("a"), values(poll(consumer, 1)));
      send(create(prefix + "-b", 1), 1, List.of("b"));
      equal(List.of("b"), values(poll(consumer, 1)));
    }
    try (var consumer = consumer("group.id", unique("group"), "group.protocol", "consumer")) {
      consumer.subscribe(new SubscriptionPattern("(unclosed"));
      fails(InvalidRegularExpression.class, () -> poll(consumer, 1));
    }
  }

  public static void groupSettings() throws Exception {
    String group = unique("group");
    set(ConfigResource.Type.GROUP, group, "consumer.session.timeout.ms", "50000");
    fails(InvalidConfigurationException.class,
        () -> set(ConfigResource.Type.GROUP, group, "consumer.session.timeout.ms", "1"));
    fails(InvalidConfigurationException.class,
        () -> set(ConfigResource.Type.GROUP, group, "no.such.key", "1"));
  }
}
