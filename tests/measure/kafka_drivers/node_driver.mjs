// The driver of clients_failover.py for @platformatic/kafka. FOLDER has the node_modules with the library.
//
//     node node_driver.mjs FOLDER produce|consume ADDRESSES LOG
import {createRequire} from 'node:module';
import path from 'node:path';
import process from 'node:process';
import readline from 'node:readline';

const [folder, role, addresses, topic] = process.argv.slice(2);
const load = createRequire(path.resolve(folder, 'package.json'));
const brokers = addresses.split(',');

// Sends one request at a time, with all the lines that have come meanwhile.
async function sendLines(send) {
  let waiting = [];
  let sent = Promise.resolve();
  for await (const line of readline.createInterface({input: process.stdin})) {
    if (waiting.push({topic, key: line, value: line}) === 1) sent = sent.then(() => send(waiting.splice(0)));
  }
  await sent;
}

function closeOnSignal(close) {
  process.on('SIGTERM', () => close().then(() => process.exit(0)));
}

const driver = {
  settings: {clientId: 'driver', bootstrapBrokers: brokers},
  async produce() {
    const {Producer, stringSerializers} = load('@platformatic/kafka');
    const producer = new Producer({...this.settings, idempotent: true, serializers: stringSerializers});
    await sendLines(messages => producer.send({messages}));
    await producer.close();
  },
  async consume() {
    const {Consumer, stringDeserializers} = load('@platformatic/kafka');
    const consumer = new Consumer({...this.settings, groupId: topic, deserializers: stringDeserializers});
    closeOnSignal(() => consumer.close(true));
    // The library ends a stream with an error when a commit meets a rebalance, or a fetch has failed too often.
    while (!consumer.closed) {
      try {
        const stream = await consumer.consume({topics: [topic], mode: 'committed', fallbackMode: 'earliest'});
        for await (const message of stream) console.log(message.value);
        return;
      } catch (error) {
        console.error(error.message);
        await new Promise(resolve => setTimeout(resolve, 1000));
      }
    }
  },
};

driver[role]();
