// kafkajs as a member for client_drivers.py, which describes the arguments after the folder with node_modules.
import {createRequire} from 'node:module';
import process from 'node:process';

const [folder, addresses, groupId, name] = process.argv.slice(2);
const {Kafka, logLevel} = createRequire(`${folder}/package.json`)('kafkajs');
const copies = groupId === 'copiers';
// The library would write its log to stdout, among the orders.
const kafka = new Kafka({brokers: addresses.split(','), clientId: groupId,
  logLevel: logLevel.WARN, logCreator: () => ({log}) => console.error(groupId, name, log.message, log.error ?? '')});
const producer = kafka.producer({idempotent: true, transactionalId: copies ? name : undefined});
const consumer = kafka.consumer({groupId});

function fail(error) {
  console.error(error);
  process.exit(1);
}

async function handle({topic, partition, message: {value, offset}}) {
  console.log(`handled ${value}`);
  if (groupId === 'forwarders') await producer.send({topic: 'forwarded', messages: [{key: name, value: `${name} ${value}`}]});
  if (!copies) return;
  for (const end of value.toString().endsWith('0') ? ['abort', 'commit'] : ['commit']) {
    const transaction = await producer.transaction();
    await transaction.send({topic: 'copies', messages: [{key: value, value}]});
    const partitions = [{partition, offset: String(Number(offset) + 1)}];
    await transaction.sendOffsets({consumerGroupId: groupId, topics: [{topic, partitions}]});
    await transaction[end]();
  }
}

async function main() {
  await producer.connect();
  // Only the first transaction fences the previous instance, which must precede the fetch of the group's offsets.
  if (copies) await (await producer.transaction()).abort();
  consumer.on(consumer.events.CRASH, ({payload}) => payload.restart || fail(payload.error));
  await consumer.connect();
  await consumer.subscribe({topics: [/^orders.*/], fromBeginning: true});
  await consumer.run({autoCommit: !copies, eachMessage: order => handle(order).catch(fail)});
  process.stdin.on('end', () => consumer.disconnect().then(() => process.exit(0), fail)).resume();
}

main().catch(fail);
