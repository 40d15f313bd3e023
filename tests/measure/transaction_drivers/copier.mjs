// @platformatic/kafka as a `Copier` of transaction_programs.py.
//
//     node copier.mjs FOLDER ADDRESSES INPUT NAME
import {createRequire} from 'node:module';
import process from 'node:process';

const [folder, addresses, topic, name] = process.argv.slice(2);
const load = createRequire(`${folder}/package.json`);
const brokers = addresses.split(',');
const group = {groupId: name, sessionTimeout: 6000, heartbeatInterval: 1000};
const endsFor = value => value.toString().endsWith('0') ? ['abort', 'commit'] : ['commit'];

function fail(error) {
  console.error(error);
  process.exit(1);
}

async function main() {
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
}

main().catch(fail);
