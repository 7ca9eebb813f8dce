// Scenarios for kafkajs. They run side by side, and report as `go test -v` does.
//
//   BOOTSTRAP=... node kafkajs_scenarios.js [CASE...]
'use strict';
const assert = require('node:assert/strict');
const {randomUUID} = require('node:crypto');
const {setTimeout: sleep} = require('node:timers/promises');
const {
  Kafka,
  logLevel,
  CompressionTypes,
  ConfigResourceTypes,
  AclResourceTypes,
  AclOperationTypes,
  AclPermissionTypes,
  ResourcePatternTypes
} = require('kafkajs');

process.env.KAFKAJS_NO_PARTITIONER_WARNING = '1';
const options = {
  logLevel: logLevel.NOTHING,
  connectionTimeout: 10000,
  retry: {retries: 10}
};
const kafka = new Kafka({...options, brokers: process.env.BOOTSTRAP.split(',')});
const admin = kafka.admin();
const unique = () => `kafkajs-${randomUUID().slice(0, 8)}`;
const messages = (...values) => values.map((value) => ({value, partition: 0}));
const values = (records) => records.map((record) => record.value.toString());

// An exception counts as false: brokers learn of a change at different times.
async function until(what, condition) {
  let last;
  for (const deadline = Date.now() + 60000; Date.now() < deadline; await sleep(200)) {
    try {
      if (await condition()) return;
    } catch (error) {
      last = error;
    }
  }
  throw new Error(`not within 60 s: ${what}`, {cause: last});
}

async function using(client, action) {
  await client.connect();
  try {
    return await action(client);
  } finally {
    await client.disconnect();
  }
}

async function newTopic(numPartitions = 1, configs = {}) {
  const topic = unique();
  const configEntries = Object.entries(configs).map(([name, value]) => ({name, value}));
  await admin.createTopics(
      {topics: [{topic, numPartitions, configEntries}], waitForLeaders: false});
  await until('the topic has leaders', () => admin.fetchTopicOffsets(topic));
  return topic;
}

const send = (request, settings) =>
    using(kafka.producer(settings), (producer) => producer.send(request));

// Runs `action` while a member of the group collects its records and partitions.
function consuming(topic, groupId, action) {
  return using(
      kafka.consumer({groupId, heartbeatInterval: 500, maxWaitTimeInMs: 300}), async (consumer) => {
        const member = {consumer, records: [], owned: []};
        consumer.on(
            consumer.events.GROUP_JOIN,
            ({payload}) => member.owned = payload.memberAssignment[topic] || []);
        await consumer.subscribe({topics: [topic], fromBeginning: true});
        await consumer.run({eachMessage: async ({message}) => void member.records.push(message)});
        return action(member);
      });
}

const read = (topic, count, groupId = unique()) => consuming(topic, groupId, async ({records}) => {
  await until(`${count} records arrive`, () => records.length >= count);
  return records;
});

const scenarios = {
  async everyAcksLevelAndGzip() {
    const topic = await newTopic();
    for (const acks of [-1, 1, 0]) {
      await send({topic, acks, compression: CompressionTypes.GZIP, messages: messages(`${acks}`)});
    }
    assert.deepEqual(values(await read(topic, 3)), ['-1', '1', '0']);
  },

  async headersTimestampsAndTombstones() {
    const topic = await newTopic();
    await send({topic, messages: [{key: 'k', value: null, timestamp: '1234', headers: {a: 'b'}}]});
    const [{key, value, timestamp, headers}] = await read(topic, 1);
    assert.deepEqual([`${key}`, value, timestamp, `${headers.a}`], ['k', null, '1234', 'b']);
    assert.deepEqual(
        await admin.fetchTopicOffsetsByTimestamp(topic, 1234), [{partition: 0, offset: '0'}]);
  },

  async idempotentProducer() {
    const topic = await newTopic();
    await using(kafka.producer({idempotent: true}), async (producer) => {
      for (const value of 'abc') await producer.send({topic, messages: messages(value)});
    });
    assert.deepEqual(values(await read(topic, 3)), [...'abc']);
  },

  async oversizedBatchIsRejected() {
    const topic = await newTopic(1, {'max.message.bytes': '1000'});
    await assert.rejects(
        send({topic, messages: messages('v'.repeat(2000))}), {type: 'MESSAGE_TOO_LARGE'});
  },

  async transactionsWithOffsets() {
    const topic = await newTopic(), groupId = unique();
    await using(
        kafka.producer({transactionalId: unique(), maxInFlightRequests: 1, idempotent: true}),
        async (producer) => {
          for (const [end, offset] of [['commit', '1'], ['abort', '2'], ['commit', '3']]) {
            const transaction = await producer.transaction();
            await transaction.send({topic, messages: messages(offset)});
            await transaction.sendOffsets({
              consumerGroupId: groupId,
              topics: [{topic, partitions: [{partition: 0, offset}]}]
            });
            await transaction[end]();
          }
        });
    assert.deepEqual(values(await read(topic, 2)), ['1', '3']);
    await until(
        'the offset is committed',
        async () =>
            (await admin.fetchOffsets({groupId, topics: [topic]}))[0].partitions[0].offset === '3');
  },

  async groupResumesAfterItsCommit() {
    const topic = await newTopic(), group = unique();
    for (const value of 'ab') {
      await send({topic, messages: messages(value)});
      assert.deepEqual(values(await read(topic, 1, group)), [value]);
    }
  },

  async membersJoinAndLeave() {
    const topic = await newTopic(4), group = unique();
    await consuming(topic, group, async (stays) => {
      await consuming(
          topic, group,
          (leaves) => until(
              'both own two partitions',
              () => stays.owned.length === 2 &&
                  new Set([...stays.owned, ...leaves.owned]).size === 4));
      await until('one owns all partitions', () => stays.owned.length === 4);
    });
  },

  async seek() {
    const topic = await newTopic();
    await send({topic, messages: messages(...'abc')});
    await consuming(topic, unique(), async ({consumer, records}) => {
      await until('all records arrive', () => records.length === 3);
      consumer.seek({topic, partition: 0, offset: '1'});
      await until('two arrive again', () => records.length >= 5);
      assert.deepEqual(values(records), [...'abcbc']);
    });
  },

  async describeListAndDeleteGroup() {
    const topic = await newTopic(), group = unique();
    await consuming(topic, group, async () => {
      const [described] = (await admin.describeGroups([group])).groups;
      assert.deepEqual([described.state, described.members.length], ['Stable', 1]);
      assert((await admin.listGroups()).groups.some(({groupId}) => groupId === group));
    });
    assert.deepEqual((await admin.deleteGroups([group])).map(({errorCode}) => errorCode), [0]);
  },

  async createGrowAndDeleteTopic() {
    const topic = await newTopic();
    assert.equal(await admin.createTopics({topics: [{topic}], waitForLeaders: false}), false);
    await admin.createPartitions({topicPartitions: [{topic, count: 3}]});
    await until(
        'it has grown',
        async () =>
            (await admin.fetchTopicMetadata({topics: [topic]})).topics[0].partitions.length === 3);
    // A client of its own: kafkajs keeps asking for every topic that it has used.
    await using(kafka.admin(), async (own) => {
      const deleted = unique();
      await own.createTopics({topics: [{topic: deleted}], waitForLeaders: false});
      await own.deleteTopics({topics: [deleted]});
      await until('it is gone', async () => !(await own.listTopics()).includes(deleted));
    });
  },

  async topicSettings() {
    const resource = {type: ConfigResourceTypes.TOPIC, name: await newTopic()};
    await admin.alterConfigs(
        {resources: [{...resource, configEntries: [{name: 'retention.ms', value: '1234567'}]}]});
    await until('it is set', async () => {
      const {resources} =
          await admin.describeConfigs({resources: [{...resource, configNames: ['retention.ms']}]});
      return resources[0].configEntries[0].configValue === '1234567';
    });
  },

  async deleteRecords() {
    const topic = await newTopic();
    await send({topic, messages: messages(...'abc')});
    // A client of its own, which has the topic's metadata: this call does not fetch it.
    await using(kafka.admin(), async (own) => {
      await own.fetchTopicOffsets(topic);
      await own.deleteTopicRecords({topic, partitions: [{partition: 0, offset: '2'}]});
    });
    assert.deepEqual(
        await admin.fetchTopicOffsets(topic), [{partition: 0, offset: '3', high: '3', low: '2'}]);
  },

  async acls() {
    const acl = {
      resourceType: AclResourceTypes.GROUP,
      resourceName: unique(),
      principal: 'User:alice',
      host: '*',
      resourcePatternType: ResourcePatternTypes.LITERAL,
      operation: AclOperationTypes.READ,
      permissionType: AclPermissionTypes.ALLOW
    };
    await admin.createAcls({acl: [acl]});
    await until('it is listed', async () => (await admin.describeAcls(acl)).resources.length === 1);
    assert.equal(
        (await admin.deleteAcls({filters: [acl]})).filterResponses[0].matchingAcls.length, 1);
  },

  async saslScram() {
    const [username, password] = process.env.SCRAM_512_USER.split(':');
    const login = (secret) => using(
        new Kafka({
          ...options,
          brokers: [process.env.SASL_BOOTSTRAP],
          retry: {retries: 0},
          sasl: {mechanism: 'scram-sha-512', username, password: secret}
        }).admin(),
        (client) => client.describeCluster());
    assert.equal((await login(password)).brokers.length, 3);
    await assert.rejects(login('wrong'), {name: 'KafkaJSSASLAuthenticationError'});
  },
};

async function run(name) {
  console.log(`=== RUN ${name}`);
  try {
    await scenarios[name]();
    console.log(`--- PASS: ${name}`);
  } catch (error) {
    console.log(`--- FAIL: ${name}\n`, error);
  }
}

const names = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(scenarios);
admin.connect().then(() => Promise.all(names.map(run))).then(() => process.exit(0));
