// The members as a picture, and as a table of the same.
import { byId, html, memberLink, routeTo, setText, svg } from "./dom.js";
import { count, duration, partOf, size, visible } from "./words.js";

const bell = "M0-8a1.5 1.5 0 0 1 1.5 1.6C4.2-5.7 5.6-3.5 5.6-.6c0 3.1.9 4.5 2 5.6.3.3.1.8-.3.8H-7.3c-.4 0-.6-.5-.3-.8 1.1-1.1 2-2.5 2-5.6 0-2.9 1.4-5.1 4.1-5.8A1.5 1.5 0 0 1 0-8zM-2.2 6.7h4.4a2.2 2.2 0 0 1-4.4 0z";

// Where all members run on one machine, its name tells nothing.
const areNamed = (members) => members.every((member) => member.name) && new Set(members.map((member) => member.name)).size === members.length;

// Where all hosts are one, the ports tell them apart.
function shortNames(members) {
  if (members.length > 1 && areNamed(members)) return members.map(({ name }) => visible(name.length > 24 ? `${name.slice(0, 23)}…` : name));
  const parts = members.map((member) => member.address.match(/^(.*)(:\d+)$/) ?? [null, member.address, ""]);
  const isOneHost = members.length > 1 && new Set(parts.map((part) => part[1])).size === 1;
  return parts.map(([, host, port]) => {
    const name = isOneHost ? port : host + port;
    return name.length > 24 ? `${name.slice(0, 10)}…${name.slice(-12)}` : name;
  });
}

function stateOf(member) {
  if (!member.reachable) return `silent for ${duration(member.unreachable_ms)}`;
  if (!member.room) return "disk full";
  if (member.leads) return "leads";
  const behind = member.lag ? `, lag ${count(member.lag)}` : "";
  if (member.vote) return `votes${behind}`;
  return (member.learner ? "learner" : "joining") + behind;
}

function placesOf(number, width, height) {
  if (number === 1) return [{ x: width / 2, y: height / 2 - 12 }];
  const across = Math.min(width / 2 - 58, height * 0.95);
  const up = height / 2 - 54;
  return Array.from({ length: number }, (_, i) => {
    const angle = number === 2 ? Math.PI * (1 + i) : -Math.PI / 2 + (2 * Math.PI * i) / number;
    return { x: width / 2 + across * Math.cos(angle), y: height / 2 - 8 + up * Math.sin(angle) };
  });
}

// This member sees its own links alone; the others' are drawn faintly.
function edge(status, from, to, places, isFlowing) {
  const [a, b] = [status.members[from], status.members[to]];
  const other = a.id === status.id ? b : b.id === status.id ? a : null;
  const isOfLeader = a.leads || b.leads;
  let kind = "";
  if (other) kind = !other.reachable ? "down" : isFlowing && isOfLeader ? "up flow" : "up";
  // Dashes run from the leader, so it is where the line begins.
  const [start, end] = b.leads ? [places[to], places[from]] : [places[from], places[to]];
  return svg("line", { class: `edge ${kind}`, x1: start.x, y1: start.y, x2: end.x, y2: end.y });
}

function node(status, member, place, name) {
  const isWrong = !member.reachable || !member.room;
  const kind = [!member.reachable ? "silent" : member.leads ? "leader" : member.vote ? "voter" : member.learner ? "learner" : "joining"];
  const isHere = member.id === status.id;
  return svg("g", { class: `node ${kind.join(" ")}`, transform: `translate(${place.x} ${place.y})` },
    isHere ? svg("circle", { class: "here", r: 31 }) : null,
    svg("circle", { class: "body", r: 25 }),
    member.leads ? svg("path", { class: "bell", d: bell, transform: "translate(21 -24) scale(1.25)" }) : null,
    svg("text", { class: "id" }, String(member.id)),
    svg("text", { y: 46 }, name),
    svg("text", { class: isWrong ? "wrong" : "part quiet", y: 61 }, stateOf(member)));
}

function describe(status) {
  return status.members.map((member) => `Member ${member.id}: ${stateOf(member)}`).join(". ");
}

let drawn = "";

export function drawPicture(status, isFlowing, isStale) {
  const holder = byId("picture");
  const width = Math.max(holder.clientWidth, 240);
  const number = status.members.length;
  const height = number === 1 ? 150 : number === 2 ? 170 : number <= 4 ? 300 : width < 480 ? 430 : 360;
  const key = JSON.stringify([status.members, status.id, isFlowing, isStale, width]);
  if (key === drawn) return;
  drawn = key;
  const places = placesOf(number, width, height);
  const names = shortNames(status.members);
  const edges = [];
  for (let i = 0; i < number; ++i) for (let j = i + 1; j < number; ++j) edges.push(edge(status, i, j, places, isFlowing && !isStale));
  holder.replaceChildren(svg("svg", {
    viewBox: `0 0 ${width} ${height}`, height, role: "img", "aria-label": describe(status), class: isStale ? "is-stale" : "" },
  ...edges, ...status.members.map((member, i) => node(status, member, places[i], names[i]))));
  setText(byId("picture-legend"), number === 1 ? "" :
    `This is the view of member ${status.id}, which has two rings. Strong lines are its links: dashed with traffic, and dotted red if down. It cannot see the links between the others.`);
}

const rows = new Map();

function rowOf(id) {
  const cells = { part: html("td", { class: "part" }), answers: html("td"), lag: html("td", { class: "number lag" }), address: html("td", { class: "address" }),
    version: html("div", { class: "quiet" }), free: html("td", { class: "number" }) };
  const row = html("tr", {}, html("th", { scope: "row" }, String(id)), cells.address, cells.part, cells.answers, cells.lag, cells.free);
  return { row, cells };
}

function answersOf(member) {
  if (!member.reachable) return `no, for ${duration(member.unreachable_ms)}`;
  return member.round_trip_ms === undefined ? "yes" : `yes, in ${member.round_trip_ms || "<1"} ms`;
}

// Rows stay, so that whoever is in the middle of them by keyboard stays, too.
export function fillTable(status, isStale) {
  const body = byId("members");
  body.parentElement.className = status.members.some((member) => member.lag !== null) ? "" : "no-lag";  // the leader alone knows
  body.parentElement.classList.toggle("is-stale", isStale);
  for (const [id, { row }] of rows) {
    if (!status.members.some((member) => member.id === id)) {
      row.remove();
      rows.delete(id);
    }
  }
  for (const member of status.members) {
    if (!rows.has(member.id)) {
      rows.set(member.id, rowOf(member.id));
      body.append(rows.get(member.id).row);
    }
    const { row, cells } = rows.get(member.id);
    row.className = member.leads ? "leads" : "";
    const isHere = member.id === status.id;
    const name = areNamed(status.members) && status.members.length > 1 ? `${visible(member.name)} ` : "";
    const shown = `${name}${member.address} ${routeTo(member.address)}`;
    if (cells.address.dataset.address !== shown) {
      cells.address.dataset.address = shown;
      cells.address.replaceChildren(name, isHere ? `${member.address} (this one)` : memberLink(member.address), cells.version);
    }
    const priority = member.priority > 0 ? `, priority ${member.priority}` : "";
    setText(cells.part, partOf(member) + priority + (member.room ? "" : ", disk full"));
    cells.answers.className = member.reachable ? "" : "wrong";
    setText(cells.answers, answersOf(member));
    setText(cells.lag, member.lag === null ? "–" : count(member.lag));
    setText(cells.version, visible(member.version ?? ""));
    setText(cells.free, member.free_for_messages_bytes === undefined ? "–" : size(member.free_for_messages_bytes));
  }
}
