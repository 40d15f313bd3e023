// The member's list of problems, which `bellwetherctl doctor` prints, too.
import { get } from "./ask.js";
import { html } from "./dom.js";
import { badge, link, quiet } from "./widgets.js";
import { count, visible } from "./words.js";

// The query may name a topic or a group.
export const getProblems = (query) => get("/v1/problems", query);

function subjectOf({ group, topic, service }) {
  if (group) return link("groups", group, {}, "Show the group");
  if (topic) return link("topics", topic, {}, "Show the topic");
  return service && link("services", service, {}, "Show the service");
}

function item(problem, hasLink) {
  const { severity, summary, advice, command } = problem;
  return html("li", {},
    html("p", {}, badge(severity, severity === "critical" ? "bad" : "warn"), " ",
      html("strong", {}, visible(summary[0].toUpperCase() + summary.slice(1))), " ", hasLink && subjectOf(problem)),
    html("p", {}, visible(advice), " ", command && html("code", {}, visible(command))));
}

export const problemList = ({ problems, more }, hasLinks = false) => problems.length > 0
  && html("ul", { id: "problems", class: "card stack", "aria-label": "Problems" },
    problems.map((problem) => item(problem, hasLinks)), more > 0 && html("li", {}, quiet(`… and ${count(more)} more of these kinds`)));
