// The load of versus_bullmq.py. FOLDER has the node_modules with bullmq, ioredis and kafkajs. It prints its figures as JSON.
//
//     node timers.mjs FOLDER bellwether|bullmq ADDRESS QUEUE LOAD OPTIONS_AS_JSON
import {Buffer} from 'node:buffer';
import http from 'node:http';
import {createRequire} from 'node:module';
import path from 'node:path';
import process from 'node:process';
import {setTimeout as sleep} from 'node:timers/promises';

const [folder, systemName, address, queue, loadName, optionsText] = process.argv.slice(2);
const library = createRequire(path.resolve(folder, 'package.json'));
const [host, port] = address.split(':');
const JOB_BYTES = 200;
const DAY_MS = 86400000;
// Each system's workers hold this many jobs at once.
const JOBS_AT_ONCE = 400;

const textOf = (id) => id.padEnd(JOB_BYTES);
const inParallel = (count, work) => Promise.all(Array.from({length: count}, work));

function bellwether() {
  const agent = new http.Agent({keepAlive: true});
  const post = (target, body) => new Promise((resolve, reject) => {
    http.request({host, port, agent, method: 'POST', path: target}, async (response) => {
      const text = Buffer.concat(await response.toArray()).toString();
      if (response.statusCode === 200) resolve(text);
      else reject(new Error(`${target} got ${response.statusCode}: ${text}`));
    }).on('error', reject).end(body);
  });
  const {Kafka, logLevel} = library('kafkajs');
  const producer = new Kafka({brokers: [address], logLevel: logLevel.NOTHING}).producer();
  const set = (id, at) => post(`/v1/topics/${queue}/timers?id=${id}&at=${at}`, textOf(id));
  return {
    set,
    reschedule: (timer, id, at) => set(id, at),
    async setAll(timers) {
      await producer.connect();
      const messages = timers.map(({id, at}) => ({key: id, value: textOf(id), headers: {'bellwether-at': `${at}`}}));
      await producer.send({topic: `${queue}.timers`, messages});
    },
    work: (handle) => inParallel(4, async () => {
      const calls = `/v1/groups/${queue}/${queue}`;
      for (;;) {
        const lines = await post(`${calls}/take?limit=${JOBS_AT_ONCE / 4}&wait=20s`);
        const jobs = lines.split('\n').filter(Boolean).map((line) => JSON.parse(line));
        for (const job of jobs) handle(job.message.trimEnd());
        if (jobs.length > 0) await post(`${calls}/accept?receipt=${jobs.map((job) => job.receipt).join(',')}`);
      }
    }),
  };
}

function bullmq() {
  const {Queue, Worker} = library('bullmq');
  const connection = {host, port: Number(port)};
  const jobs = new Queue(queue, {connection});
  const optionsOf = (id, at) => ({jobId: id, delay: Math.max(0, at - Date.now()), removeOnComplete: true});
  return {
    set: (id, at) => jobs.add('job', textOf(id), optionsOf(id, at)),
    reschedule: (timer, id, at) => timer.changeDelay(at - Date.now()),
    setAll: (timers) => jobs.addBulk(timers.map(({id, at}) => ({name: 'job', data: textOf(id), opts: optionsOf(id, at)}))),
    work: (handle) => new Worker(queue, async (job) => handle(job.id), {connection, concurrency: JOBS_AT_ONCE}),
  };
}

async function setInBatches(system, count, timeOf) {
  for (let first = 0; first < count; first += 1000) {
    const numbers = Array.from({length: Math.min(1000, count - first)}, (_, at) => first + at);
    await system.setAll(numbers.map((number) => ({id: `timer-${number}`, at: timeOf(number)})));
  }
}

// Resolves to the time at which a worker has got each id. A duplicate would make a system look faster, so it fails the load.
function receive(system, count) {
  const times = new Map();
  return new Promise((resolve) => system.work((id) => {
    if (times.has(id)) fail(new Error(`${id} was delivered twice`));
    if (times.set(id, Date.now()).size === count) resolve(times);
  }));
}

const loads = {
  // Of `count` timers, each `step`th is due within a second after `at`, in another order than they are stored.
  async fill(system, {count, step, at}) {
    const began = Date.now();
    const spreadMs = step > 1 ? 1000 : 1;
    await setInBatches(system, count, (number) => number % step === 0 ? at + number / step * 617 % spreadMs : at + DAY_MS);
    return {per_s: count * 1000 / (Date.now() - began)};
  },

  async set(system, {seconds}) {
    const end = Date.now() + seconds * 1000;
    const cpuBefore = process.cpuUsage();
    let count = 0;
    await inParallel(64, async () => {
      while (Date.now() < end) await system.set(`timer-${count++}`, end + DAY_MS);
    });
    const {user, system: kernel} = process.cpuUsage(cpuBefore);
    return {per_s: count / seconds, client_cpu_us: (user + kernel) / count};
  },

  // Each timer is set for a later time first, and then rescheduled, so there are two calls for each job.
  async late(system, {seconds, calls_per_s: callsPerS}) {
    const count = seconds * callsPerS / 2;
    const received = receive(system, count);
    const due = new Map();
    const began = Date.now();
    const calls = [];
    for (let number = 0; number < count; ++number) {
      const waitMs = began + number * 2000 / callsPerS - Date.now();
      if (waitMs > 0) await sleep(waitMs);
      const id = `timer-${number}`;
      calls.push(system.set(id, Date.now() + DAY_MS).then((timer) => {
        due.set(id, Date.now() + 2000);
        return system.reschedule(timer, id, due.get(id));
      }));
    }
    await Promise.all(calls);
    const lateMs = [...await received].map(([id, time]) => time - due.get(id)).sort((left, right) => left - right);
    return {min_ms: lateMs[0], p50_ms: lateMs[Math.floor(count / 2)], p99_ms: lateMs[Math.floor(count * 0.99)]};
  },

  async work(system, {count, lead_s: leadS}) {
    const at = Date.now() + leadS * 1000;
    await setInBatches(system, count, () => at);
    if (Date.now() > at) throw new Error('the timers were due before all were set; raise --lead');
    await receive(system, count);
    return {per_s: count * 1000 / (Date.now() - at)};
  },
};

function fail(error) {
  console.error(error);
  process.exit(1);
}

loads[loadName]({bellwether, bullmq}[systemName](), JSON.parse(optionsText)).then((figures) => {
  process.stdout.write(`${JSON.stringify(figures)}\n`, () => process.exit(0));
}, fail);
