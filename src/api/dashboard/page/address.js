// The address of a view is #/SECTION/NAME?QUERY. It holds all that a colleague needs to see the same, and never the token.
import { path, withQuery } from "./ask.js";
import { decodeName } from "./names.js";

export const addressOf = (section, name = "", query = {}) =>
  withQuery(name === "" ? `#/${section}` : path`#/${section}/${name}`, query).replaceAll("%2F", "/");

export function currentRoute() {
  const [, section, name, query] = location.hash.match(/^#?\/?([^/?]*)\/?([^?]*)(.*)$/);
  const pairs = query.slice(1).split("&").filter(Boolean).map((pair) => pair.replaceAll("+", " ").match(/([^=]*)=?(.*)/).slice(1).map(decodeName));
  return { section, name: decodeName(name), query: Object.fromEntries(pairs) };
}

// Shows the view at an address. Without an address, it loads the current view again.
export function go(address = location.hash) {
  if (address !== location.hash) history.pushState(null, "", address);
  dispatchEvent(new Event("hashchange"));
}

// Records a filter or an order in the address, without loading the view again.
export function remember(changes) {
  const { section, name, query } = currentRoute();
  history.replaceState(null, "", addressOf(section, name, { ...query, ...changes }));
}
