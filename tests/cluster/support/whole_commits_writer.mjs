// The kafkajs writer of whole_commits_test.py. It runs until its input ends, and replaces its producer after any error.
//
//     node whole_commits_writer.mjs FOLDER ADDRESSES NAME RECORDS
import {createRequire} from 'node:module';
import process from 'node:process';

const [folder, addresses, name, records] = process.argv.slice(2);
const {CompressionTypes, Kafka, logLevel} = createRequire(`${folder}/package.json`)('kafkajs');
const retry = {retries: 20, initialRetryTime: 50, maxRetryTime: 200};
const kafka = new Kafka({brokers: addresses.split(','), logLevel: logLevel.NOTHING, retry});
const causeOf = error => error.cause ? causeOf(error.cause) : error.type || error.name;

// A batch with keys has a record with a timestamp and one without, so that each retry has other bytes.
function* batchesOf(number) {
  for (let record = 0; record < Number(records); record += 2) {
    const [first, second] = [record, record + 1].map(index => ({value: `${number}.${index}`}));
    if (name.endsWith('keyless')) {
      yield* [[first], [second]];
    } else {
      yield [{...first, key: String(record), timestamp: Date.now()}, {...second, key: String(record)}];
    }
  }
}

async function transact(producer, number) {
  const transaction = await producer.transaction();
  const compression = number % 2 ? CompressionTypes.GZIP : CompressionTypes.None;
  for (const messages of batchesOf(number)) await transaction.send({topic: name, messages, compression});
  if (number % 10 === 0) return transaction.abort();
  console.log(`committing ${number}`);
  await transaction.commit();
  console.log(`committed ${number}`);
}

async function run() {
  let number = 0;
  while (!process.stdin.readableEnded) {
    const producer = kafka.producer({transactionalId: name, idempotent: true, maxInFlightRequests: 1, retry});
    try {
      await producer.connect();
      while (!process.stdin.readableEnded) await transact(producer, ++number);
    } catch (error) {
      console.log(`failed ${causeOf(error)}`);
    }
    // The call can wait for requests to a dead member, which must not delay the next producer.
    producer.disconnect().catch(console.error);
  }
  process.stdout.write('', () => process.exit(0));
}

process.stdin.resume();
run();
