// The page: asks the member that served it once a second, and shows what it says. Everything here is as that member sees
// it; when it does not answer any more the page says so, and where the others are.
import { ask, get, onLeader, pause, readMetrics } from "./ask.js";
import { showBusiest } from "./busiest.js";
import { byId, html, memberLink, patch, routeTo, setRoutes, setText } from "./dom.js";
import { drawStrip, onElections } from "./history.js";
import { askForLogin, onWelcome } from "./login.js";
import { arePermissionsCurrent, loadPermissions } from "./permissions.js";
import { drawPicture, fillTable } from "./picture.js";
import { getProblems, learnMemberAddress, problemList } from "./problems.js";
import { addGap, drawRates, messagesPerSecond, onLeaderChange, onMetrics } from "./rates.js";
import { closeViews, isOpen, openViews, setVerdictTitle } from "./router.js";
import { finishSignOn } from "./sign_on.js";
import { stack } from "./widgets.js";
import { duration, plural, verdict } from "./words.js";

const everyMs = 1000;
let last = null;         // the last status that was answered
let answeredAt = null;   // when
let isAnswering = true;
let leader = undefined;
// The routes were last asked for when the members were in this state.
let routesSource = "";
// Only the first page asks for all problems, so this list is empty in the other views.
let problems = [];

const helpLine = ({ words, command }) => html("li", {}, words, html("code", {}, command));

function showVerdict({ level, title, detail, help = [] }, changes = []) {
  byId("verdict").className = level;
  setText(byId("verdict-title"), title);
  setText(byId("verdict-detail"), detail);
  const list = byId("verdict-changes");
  if (list.textContent !== changes.join("")) list.replaceChildren(...changes.map((change) => html("li", {}, change)));
  const helpers = byId("verdict-help");
  if (helpers.textContent !== help.map(({ words, command }) => words + command).join("")) helpers.replaceChildren(...help.map(helpLine));
  const mark = { good: "", warn: "△ ", bad: "▲ " }[level] ?? "";
  setVerdictTitle(mark, title);
}

// The verdict on the members alone could be green above a list of problems.
function showStatusVerdict(status) {
  learnMemberAddress(status.members.find(({ id }) => id === status.id)?.address);
  const shown = verdict(status);
  if (shown.level === "good" && problems.length > 0) {
    Object.assign(shown, { level: "warn", title: `${plural(problems.length, "problem")}. ${shown.title}` });
  }
  if (problems.some(({ severity }) => severity === "critical")) shown.level = "bad";
  showVerdict(shown, status.changes ?? []);
}

function backupAge(bucket) {
  if (!bucket) return "";
  if (!bucket.restore_point_ms) return " · backup: no restore point yet";
  const age = duration(Math.max(0, Date.now() - bucket.restore_point_ms));
  return ` · backup: ${age} old${bucket.current ? ", with every write" : ""}`;
}

function onStatus(status) {
  isAnswering = true;
  last = status;
  answeredAt = Date.now();
  const member = `member ${status.id} (${status.role}) of cluster ${status.cluster.slice(0, 8)}`;
  setText(byId("whereabouts"), member + backupAge(status.bucket));
  showStatusVerdict(status);
  fillTable(status, false);
  onLeader(status.leader);
  const now = status.leader?.id ?? null;
  if (leader !== undefined && now !== null && now !== leader) onLeaderChange(Date.now());
  if (now !== null) leader = now;
}

// The last that it said, but that it does not answer now.
function withoutAnswer(status) {
  const silent = { reachable: false, unreachable_ms: Date.now() - answeredAt };
  return { ...status, members: status.members.map((member) => (member.id === status.id ? { ...member, ...silent } : member)) };
}

function onSilence() {
  if (isAnswering) {
    isAnswering = false;
    addGap();
  }
  if (last !== null) fillTable(withoutAnswer(last), true);
  const since = answeredAt === null ? "" : ` It last answered ${duration(Date.now() - answeredAt)} ago.`;
  const isAlone = last !== null && last.members.length === 1;
  showVerdict({ level: "bad", title: last ? `Member ${last.id}, which this page asks, does not answer` : "This member does not answer",
    detail: `The data below is outdated.${since}${isAlone ? "" : " The other members may still be working:"}` });
  const others = last === null ? [] : last.members.filter((member) => member.id !== last.id);
  const list = byId("verdict-changes");
  if (list.childElementCount !== others.length || list.querySelector("a") === null) {
    list.replaceChildren(...others.map((member) => html("li", {}, memberLink(member.address, `member ${member.id} at ${routeTo(member.address)}`))));
  }
}

function onRefusal(body) {
  answeredAt = Date.now();
  showVerdict({ level: "warn", title: "This node is not a member of a cluster yet", detail: `${body?.message ?? ""}` });
}

async function onStranger(body) {
  answeredAt = Date.now();
  closeViews();
  const label = await askForLogin(body?.message);
  showVerdict({ level: "warn", title: "This cluster requires authentication",
    detail: label ? `Log in with ${label}, or with a token.` : "Log in with a token. To create one from the cluster's secret:",
    help: label ? [] : [{ words: "", command: "bellwetherctl token NAME all --secret cluster.secret" }] });
}

// Both lists are in the order of the ids. A member learns another one's outside address when the two connect.
async function learnRoutes({ members }) {
  const source = members.map(({ address, reachable }) => `${address} ${reachable}`).join();
  if (source === routesSource || members.some(({ address }) => address === location.host)) return;
  const { body: peers } = await ask("/v1/status/peers").catch(() => ({}));
  if (!Array.isArray(peers) || peers.length !== members.length) return;
  setRoutes(members.map(({ address }, i) => [address, peers[i]]));
  routesSource = source;
}

async function look() {
  try {
    const { status, body } = await ask("/v1/status");
    if (status === 401) return onStranger(body);
    onWelcome();
    if (status !== 200) return onRefusal(body);
    await learnRoutes(body);
    onStatus(body);
    if (!isOpen() || !arePermissionsCurrent()) await loadPermissions();
    if (!isOpen()) openViews(overview);
  } catch {
    onSilence();
  }
}

function draw() {
  if (byId("overview").hidden) return;
  drawRates(last);
  drawStrip();
  if (last !== null) drawPicture(isAnswering ? last : withoutAnswer(last), messagesPerSecond() > 0, !isAnswering);
}

// The first page is part of index.html. Only this view needs the metrics, which are large with many topics.
function overview({ signal }) {
  const holder = stack();
  signal.addEventListener("abort", () => { problems = []; });
  async function refresh() {
    const [metrics, elections, found] = await Promise.all([get("/metrics"), get("/v1/elections"), getProblems()]);
    if (signal.aborted) return;
    ({ problems } = found);
    patch(holder, problemList(found, true));
    showStatusVerdict(last);
    const values = readMetrics(metrics);
    onMetrics(values, last.leader?.id === last.id);
    showBusiest(values);
    onElections(elections.elections);
    draw();
  }
  return { content: holder, refresh };
}

async function run() {
  await finishSignOn();
  for (;;) {
    await look();
    draw();
    await pause(everyMs);
  }
}

new ResizeObserver(draw).observe(document.querySelector("main"));
run();
