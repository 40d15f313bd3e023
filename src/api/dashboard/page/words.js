// What the state of the cluster means, in a sentence.
import { hexOfInvalid, invalidByte } from "./names.js";

export const count = (number) => Math.round(number).toLocaleString("en");

export const unbroken = "\u00a0";  // a blank that no line ends at

export function duration(ms) {
  if (ms < 1000) return `${Math.round(ms)}${unbroken}ms`;
  if (ms < 60_000) return `${(ms / 1000).toFixed(ms < 10_000 ? 1 : 0)}${unbroken}s`;
  if (ms < 3_600_000) return `${Math.round(ms / 60_000)}${unbroken}min`;
  if (ms < 86_400_000) return `${Math.round(ms / 3_600_000)}${unbroken}h`;
  return plural(Math.round(ms / 86_400_000), "day").replace(" ", unbroken);
}

export function size(bytes) {
  const power = Math.min(Math.floor(Math.log2(Math.max(bytes, 1)) / 10), 4);
  return `${+(bytes / 1024 ** power).toFixed(1)}${unbroken}${["B", "KiB", "MiB", "GiB", "TiB"][power]}`;
}

export const brief = new Intl.NumberFormat("en", { notation: "compact" }).format;
export const perSecond = (rate) => (rate === null ? "–" : rate > 0 && rate < 10 ? rate.toFixed(1) : count(rate));
export const ago = (time) => (time ? `${duration(Math.max(Date.now() - new Date(time), 0))} ago` : "–");
// Swedish dates have the order of ISO 8601, which the fields for a time accept.
export const dateAndClock = (time) => new Date(time).toLocaleString("sv");

// What would move the cursor, ring or turn the line around is shown, not done.
export const visible = (text) => text.replace(/[\u0000-\u0008\u000b-\u001f\u007f-\u009f\u200e\u200f\u202a-\u202e\u2066-\u2069]/g,
  (character) => (character < " " ? String.fromCharCode(0x2400 + character.charCodeAt(0)) : `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`))
  .replace(invalidByte, (surrogate) => `\\x${hexOfInvalid(surrogate)}`);

export const clock = (time) => new Date(time).toLocaleTimeString("en-GB");
const list = (members) => members.map((member) => member.id).join(", ");
export const plural = (number, word) => `${count(number)} ${word}${number === 1 ? "" : "s"}`;

export function partOf(member) {
  if (member.leads) return "leads";
  if (member.vote) return "votes";
  return member.learner ? "learner" : "joining";
}

// How many voters may still fail, in words.
function room(members) {
  const voters = members.filter((member) => member.vote);
  const needed = Math.floor(voters.length / 2) + 1;
  const answering = voters.filter((member) => member.reachable).length;
  const spare = answering - needed;
  if (voters.length === 1) return "It is the only voter: messages are on one disk, and there is no failover.";
  const votes = `${answering} of ${voters.length} voters answer and ${needed} are needed`;
  if (spare <= 0) return `${votes}: none may fail now, or messages are refused.`;
  return `${votes}: ${["one", "two", "three", "four"][spare - 1]} may fail without an outage.`;
}

function waysToLeader(status, silent) {
  if (silent.length > 0) return [];
  const self = status.members.find((member) => member.id === status.id);
  return self ? [{ words: "Watch the election: ", command: `bellwetherctl watch --clusterip ${self.address}` }] : [];
}

// {level, title, detail, help}
export function verdict(status) {
  const silent = status.members.filter((member) => !member.reachable);
  const full = status.members.filter((member) => !member.room);
  if (!status.leader) {
    return {
      level: "bad",
      title: "There is no leader",
      detail: `${status.no_leader || "an election is in progress"}. Reads and writes fail until one is elected. No acknowledged data is lost.`,
      help: waysToLeader(status, silent),
    };
  }
  const leads = `Member ${status.leader.id} leads`;
  if (silent.length > 0) {
    const longest = Math.max(...silent.map((member) => member.unreachable_ms));
    const word = silent.length === 1 ? `member ${silent[0].id} does not answer` : `members ${list(silent)} do not answer`;
    return { level: "warn", title: `${leads}; ${word}`, detail: `Silent for ${duration(longest)}, as member ${status.id} sees it. ${room(status.members)}` };
  }
  if (full.length > 0) return { level: "warn", title: `${leads}; the disk of member ${list(full)} is full`, detail: "Free some disk space there, and the member resumes by itself." };
  const all = status.members.length === 1 ? "the only member" : `all ${plural(status.members.length, "member")} answer`;
  return { level: "good", title: `${leads}, ${all}`, detail: room(status.members) };
}
