// The libraries of Node.js as a `Copier` of transaction_programs.py.
//
//     node copier.mjs FOLDER kafkajs|platformatic ADDRESSES INPUT NAME
import {createRequire} from 'node:module';
import process from 'node:process';

const [folder, library, addresses, topic, name] = process.argv.slice(2);
const load = createRequire(`${folder}/package.json`);
const brokers = addresses.split(',');
const group = {groupId: name, sessionTimeout: 6000, heartbeatInterval: 1000};
const endsFor = value => value.toString().endsWith('0') ? ['abort', 'commit'] : ['commit'];

function fail(error) {
  console.error(error);
  process.exit(1);
}

const drivers = {
  async kafkajs() {
    const kafka = new (load('kafkajs').Kafka)({brokers});
    const producer = kafka.producer({transactionalId: name, idempotent: true, maxInFlightRequests: 1,
      retry: {retries: 5, maxRetryTime: 500}});
    await producer.connect();
    // Only the first transaction fences the previous instance, which must precede the fetch of the group's offsets.
    await (await producer.transaction()).abort();
    async function copy({partition, message: {value, offset}}) {
      for (const end of endsFor(value)) {
        const transaction = await producer.transaction();
        await transaction.send({topic: name, messages: [{value}]});
        const partitions = [{partition, offset: String(Number(offset) + 1)}];
        await transaction.sendOffsets({consumerGroupId: name, topics: [{topic, partitions}]});
        await transaction[end]();
      }
    }
    const consumer = kafka.consumer({...group, maxWaitTimeInMs: 500, retry: {maxRetryTime: 500}});
    consumer.on(consumer.events.CRASH, fail);
    await consumer.connect();
    await consumer.subscribe({topic, fromBeginning: true});
    await consumer.run({autoCommit: false, eachMessage: order => copy(order).catch(fail)});
  },
  async platformatic() {
    const {Consumer, Producer} = load('@platformatic/kafka');
    const settings = {clientId: name, bootstrapBrokers: brokers};
    // By default the producer would retry for ever at the former coordinator.
    const producer = new Producer({...settings, transactionalId: name, idempotent: true, retries: 3, retryDelay: 300});
    await (await producer.beginTransaction()).cancel();
    const consumer = new Consumer({...settings, ...group, autocommit: false, maxWaitTime: 500});
    for await (const order of await consumer.consume({topics: [topic], mode: 'committed', fallbackMode: 'earliest'})) {
      for (const end of endsFor(order.value)) {
        const transaction = await producer.beginTransaction();
        await transaction.send({messages: [{topic: name, value: order.value}]});
        await transaction.addConsumer(consumer);
        await transaction.addOffset(order);
        await transaction[end]();
      }
    }
  },
};

drivers[library]().catch(fail);
