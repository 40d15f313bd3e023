// Elements from plain values. Text becomes text nodes, never markup: messages and addresses come from others.

// Children may be nested in arrays, and `condition && child` leaves one out.
const present = (children) => children.flat(Infinity).filter((child) => child !== null && child !== undefined && child !== false);

function build(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) {
    if (typeof value === "function") element[name] = value;
    else if (value !== null && value !== undefined && value !== false) element.setAttribute(name, value === true ? "" : value);
  }
  element.append(...present(children));
  return element;
}

export const html = (name, attributes = {}, ...children) => build(document.createElement(name), attributes, children);
export const svg = (name, attributes = {}, ...children) =>
  build(document.createElementNS("http://www.w3.org/2000/svg", name), attributes, children);

export const byId = (id) => document.getElementById(id);

// Writes only what is new, so that a screen reader says each thing once and a selection stays.
export function setText(element, text) {
  if (element.textContent !== text) element.textContent = text;
}

function patchNode(old, fresh) {
  if (old.nodeName !== fresh.nodeName) return old.replaceWith(fresh);
  if (old.nodeType === Node.TEXT_NODE) return setText(old, fresh.data);
  for (const name of old.getAttributeNames()) if (!fresh.hasAttribute(name)) old.removeAttribute(name);
  for (const { name, value } of fresh.attributes) if (old.getAttribute(name) !== value) old.setAttribute(name, value);
  old.onclick = fresh.onclick;
  patch(old, [...fresh.childNodes]);
}

// Works like replaceChildren, but changes only what differs, so that focus, selection and scrolling survive a refresh.
export function patch(parent, ...children) {
  const old = [...parent.childNodes];
  const fresh = present(children).map((child) => (child instanceof Node ? child : new Text(child)));
  fresh.forEach((child, i) => (i < old.length ? patchNode(old[i], child) : parent.append(child)));
  for (const child of old.slice(fresh.length)) child.remove();
}

// Behind published ports the browser reaches the members at other addresses than they advertise.
let routes = new Map();
export const setRoutes = (pairs) => { routes = new Map(pairs); };
export const routeTo = (advertised) => routes.get(advertised) ?? advertised;

// The address of a member as a link to its own page, where it looks like one.
export function memberLink(advertised, words = advertised) {
  const address = routeTo(advertised);
  const isAddress = /^([a-z0-9._-]+|\[[0-9a-f:.]+\]):[0-9]{1,5}$/i.test(address);
  return isAddress ? html("a", { href: `${location.protocol}//${address}/`, rel: "noreferrer" }, words) : html("span", {}, words);
}
