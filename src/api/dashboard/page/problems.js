// The member's list of problems, which `bellwetherctl doctor` prints, too.
import { get } from "./ask.js";
import { html } from "./dom.js";
import { badge, link, quiet } from "./widgets.js";
import { count, plural, visible } from "./words.js";

// The query may name a topic or a group.
export const getProblems = (query) => get("/v1/problems", query);

function subjectOf({ kind, group, topic, service }) {
  if (kind === "critical-host") return link("hosts", "", { sort: "Health" }, "Show the hosts");
  if (group) return link("groups", group, {}, "Show the group");
  if (topic) return link("topics", topic, {}, "Show the topic");
  return service && link("services", service, {}, "Show the service");
}

// Below a path or at a standard port, the page comes through a web proxy, which bellwetherctl cannot use.
let memberAddress = location.port !== "" && location.pathname === "/" ? location.host : "";
export function learnMemberAddress(address) {
  memberAddress ||= address;
}

// Without an address, a pasted command would go to the shell's default cluster. `recover` works offline.
const addressed = (command) => (/^bellwetherctl (?!recover)/.test(command) ? `${command} --clusterip ${memberAddress || "HOST:PORT"}` : command);
const step = (words, command) => command && [words, html("code", {}, visible(addressed(command))), " "];

function item(problem, hasLink) {
  const { severity, summary, inspect, advice, command, silence } = problem;
  return html("li", {},
    html("p", {}, badge(severity, severity === "critical" ? "bad" : "warn"), " ",
      html("strong", {}, visible(summary[0].toUpperCase() + summary.slice(1))), " ", hasLink && subjectOf(problem)),
    inspect && html("p", {}, step("Look first: ", inspect)),
    html("p", {}, visible(advice), step(" ", command)),
    silence && html("p", {}, step("If this is intended: ", silence)));
}

const silenceItem = ({ kind, subject, terms, summary }) => html("li", {},
  quiet(visible(`Silenced: ${kind} ${subject}, ${terms}.${summary && ` It hides: ${summary}`}`)));

export const problemList = ({ problems, more, hidden = 0, silences = [] }, hasLinks = false) => problems.length + hidden + silences.length > 0
  && html("ul", { id: "problems", class: "card stack", "aria-label": "Problems" },
    problems.map((problem) => item(problem, hasLinks)), more > 0 && html("li", {}, quiet(`… and ${count(more)} more of these kinds`)),
    hidden > 0 && html("li", {}, quiet(`${plural(hidden, "problem")} hidden, because this token may not monitor every topic`)),
    silences.map(silenceItem));
