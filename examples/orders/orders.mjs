// A web service that logs its orders. It needs Node.js 26 and no package.
//   node orders.mjs 8080
//   curl -X PUT -d 'two pizzas' http://127.0.0.1:8080/orders/17
import { createServer } from "node:http";
import { argv, env } from "node:process";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";

const members = (env.BELLWETHER_CLUSTERIP || "127.0.0.1:8001").split(",");
let current = 0;

// The order's number is the idempotency key, so the order is stored once, however often it is sent.
// Returns false if another order has this number.
async function store(number, order) {
  const end = Date.now() + 30_000;
  for (let member = current; ; member = (member + 1) % members.length) {
    const answer = await fetch(`http://${members[member]}/v1/topics/orders/messages`, {
      method: "POST",
      headers: { "Idempotency-Key": number },
      body: order,
      signal: AbortSignal.timeout(5000),
    }).catch((error) => new Response(error.message, { status: 503 }));
    const said = await answer.text().catch((error) => error.message);
    current = member;
    if (answer.ok || answer.status === 422) return answer.ok;
    const mayPass = answer.status >= 500 || answer.status === 429;
    if (!mayPass || Date.now() > end) throw new Error(`${members[member]}: ${said}`);
    await sleep(50);
  }
}

createServer(async (request, response) => {
  const number = request.url.match(/^\/orders\/(\d{1,18})$/)?.[1];
  if (request.method !== "PUT" || !number) return response.writeHead(404).end();
  if (!(request.headers["content-length"] <= 65_536)) return response.writeHead(413).end();
  try {
    const isStored = await store(number, `order ${number}: ${await text(request)}`);
    if (!isStored) return response.writeHead(422).end("Another order has this number.\n");
    console.log(`took order ${number}`);
    response.end("Thank you.\n");
  } catch (error) {
    console.error(error.message);
    response.writeHead(503).end("Please send the order again.\n");
  }
}).listen(argv[2] ?? 8080, "127.0.0.1", () => console.log("listens"));
