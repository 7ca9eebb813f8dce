// For each name on stdin, registers an Avro schema, prints its id and produces a record. At the end
// of stdin it consumes the topic, and prints the name in each record.
//
//   node schemas.js BOOTSTRAP TOPIC REGISTRY_URLS
'use strict';
const {SchemaRegistry, SchemaType} = require('@kafkajs/confluent-schema-registry');
const {Kafka, logLevel} = require('kafkajs');

const [bootstrap, topic, urls] = process.argv.slice(2);
const say = (line) => process.stdout.write(`${line}\n`);

// The login of tests/harness/secure_clients.py.
const directory = process.env.BARNABAS_SECURE_DIRECTORY;
const ca = directory && [require('fs').readFileSync(`${directory}/tls/ca.pem`)];
const auth = {
  username: 'app',
  password: 'not-a-secret'
};

const kafka = new Kafka({
  ...(ca && {ssl: {ca}, sasl: {mechanism: 'scram-sha-512', ...auth}}),
  brokers: bootstrap.split(','),
  logLevel: logLevel.NOTHING,
  retry: {initialRetryTime: 50, maxRetryTime: 300, retries: 100},
});

// The library takes one URL. The returned function moves on to the next if a broker is down.
function connectRegistries() {
  const login = ca && {auth, agent: new (require('https').Agent)({ca})};
  const registries =
      urls.split(',').map((host) => new SchemaRegistry({host, retry: {retries: 0}, ...login}));
  return async (call) => {
    for (const registry of registries.slice(1)) {
      try {
        return await call(registry);
      } catch (error) {
        // The library reports a failed connection as status 400.
        if (error.status < 500 && !/ECONN|EPIPE|socket/i.test(error.message)) throw error;
      }
    }
    return call(registries[0]);
  };
}

async function produce() {
  const withRegistry = connectRegistries();
  const producer = kafka.producer();
  await producer.connect();
  const names = new Set();
  for await (const name of require('readline').createInterface({input: process.stdin})) {
    const schema = JSON.stringify({
      type: 'record',
      namespace: 'test',
      name: 'Named',
      doc: name,
      fields: [{name: 'name', type: 'string'}]
    });
    const {id} = await withRegistry(
        (registry) =>
            registry.register({type: SchemaType.AVRO, schema}, {subject: `${topic}-value`}));
    say(id);
    const value = await withRegistry((registry) => registry.encode(id, {name}));
    await producer.send({topic, messages: [{value}]});
    names.add(name);
  }
  return names;
}

async function consume(names) {
  const withRegistry = connectRegistries();
  const consumer = kafka.consumer({groupId: topic, maxWaitTimeInMs: 100});
  await consumer.connect();
  await consumer.subscribe({topics: [topic], fromBeginning: true});
  await consumer.run({
    eachMessage: async ({message}) => {
      const {name} = await withRegistry((registry) => registry.decode(message.value));
      if (names.delete(name)) say(name);  // A retry may have written it twice.
      if (names.size === 0) process.exit(0);
    },
  });
}

produce().then(consume).catch((error) => {
  process.stderr.write(`${error.stack}\n`);
  process.exit(1);
});
