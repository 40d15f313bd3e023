// The registered services, the instances of one with their health checks, and the hosts of agents.
import { get, path } from "./ask.js";
import { html, patch } from "./dom.js";
import { badge, facts, heading, link, listing, nameColumn, numberColumn, quiet, stack, sum, warning } from "./widgets.js";
import { count, plural, visible } from "./words.js";

const instancesMax = 10_000;
const levels = { passing: "good", warning: "warn", critical: "bad" };

const getInstances = () => get("/v1/services", { stale: true, limit: instancesMax });
const ifCutShort = (found) => found.count > instancesMax && warning(`This page covers only the first ${count(instancesMax)} instances.`);

const serviceColumns = [
  nameColumn("Service", "services"),
  { title: "Health", kind: "text", order: ({ passing, instances }) => passing / instances,
    cell: (service) => Object.entries(levels).map(([health, level]) => service[health] > 0 && [badge(`${count(service[health])} ${health}`, level), " "]) },
  { title: "First problem", kind: "text minor", cell: ({ problem }) => quiet(visible(problem ?? "")) },
  numberColumn("Instances", ({ instances }) => instances),
];

function byService(instances) {
  const services = new Map();
  for (const { name, health, problems } of instances) {
    const service = services.get(name) ?? { name, instances: 0, passing: 0, warning: 0, critical: 0 };
    services.set(name, { ...service, instances: service.instances + 1, [health]: service[health] + 1, problem: service.problem ?? problems[0] });
  }
  return [...services.values()];
}

export function servicesView() {
  const summary = stack(), list = listing("Services", serviceColumns, "No service is registered.");
  async function refresh() {
    const [found, hosts] = await Promise.all([getInstances(), get("/v1/hosts", { stale: true, limit: 0 })]);
    const services = byService(found.services);
    patch(summary, facts({ Services: count(services.length), Instances: count(found.count), Critical: count(sum(services, "critical")),
      ...(hosts.count > 0 && { Hosts: link("hosts", "", {}, plural(hosts.count, "host")) }) }), ifCutShort(found));
    list.show(services);
  }
  return { refresh, content: [heading(["Services"]), summary, list.element] };
}

const checkLine = ({ Status, Name, Output }) => html("div", {}, badge(Status, levels[Status]), " ", visible(Name), html("pre", { class: "quiet" }, visible(Output)));

const instanceColumns = [
  { title: "Instance", order: ({ name }) => name,
    cell: ({ name, Service, Node }) => [visible(name), html("div", { class: "quiet" }, visible(Service.Address || Node.Address), Service.Port > 0 && `:${Service.Port}`)] },
  { title: "Node", kind: "minor", cell: ({ Node }) => visible(Node.Node) },
  { title: "Tags", kind: "text minor", cell: ({ Service }) => Service.Tags?.map((tag) => [badge(visible(tag)), " "]) },
  { title: "Checks", kind: "text", order: ({ Checks }) => Checks.every(({ Status }) => Status === "passing"), cell: ({ Checks }) => Checks.map(checkLine) },
];

export function serviceView({ name }) {
  const list = listing("Instances", instanceColumns, "This service has no instances.");
  async function refresh() {
    const instances = await get(path`/v1/health/service/${name}`, { stale: true });
    list.show(instances.map((instance) => ({ ...instance, name: instance.Service.ID })));
  }
  return { refresh, content: [heading([link("services", "", {}, "Services"), visible(name)]), list.element] };
}

const healthColumn = { title: "Health", order: ({ health }) => health, cell: ({ health }) => badge(health, levels[health]) };
const addressColumn = { title: "Address", kind: "minor", cell: ({ address }) => visible(address) };
const hostColumns = [nameColumn("Host", "hosts"), healthColumn, addressColumn, numberColumn("Services", ({ services }) => services)];
const hostsHeading = (...steps) => heading([link("services", "", {}, "Services"), ...steps]);

export function hostsView() {
  const summary = stack(), list = listing("Hosts", hostColumns, "No agent has announced a host.");
  async function refresh() {
    const found = await get("/v1/hosts", { stale: true, limit: instancesMax });
    patch(summary, facts({ Hosts: count(found.count), Critical: count(found.hosts.filter(({ health }) => health === "critical").length) }));
    list.show(found.hosts);
  }
  return { refresh, content: [hostsHeading("Hosts"), summary, list.element] };
}

const hostedColumns = [
  nameColumn("Service", "services"),
  { title: "Instance", kind: "text minor", cell: ({ id }) => visible(id) },
  healthColumn,
  addressColumn,
  { title: "First problem", kind: "text minor", cell: ({ problems }) => quiet(visible(problems[0] ?? "")) },
];

export function hostView({ name }) {
  const summary = stack(), list = listing("Instances", hostedColumns, "This host has no services.");
  async function refresh() {
    const found = await getInstances();
    patch(summary, ifCutShort(found));
    list.show(found.services.filter(({ node }) => node?.toLowerCase() === name.toLowerCase()));
  }
  return { refresh, content: [hostsHeading(link("hosts", "", {}, "Hosts"), visible(name)), summary, list.element] };
}
