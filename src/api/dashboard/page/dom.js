// Elements from plain values. Text becomes text nodes, never markup: messages and addresses come from others.

function build(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) {
    if (value !== null && value !== undefined && value !== false) element.setAttribute(name, value === true ? "" : value);
  }
  element.append(...children.filter((child) => child !== null && child !== undefined));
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

// The address of a member as a link to its own page, where it looks like one.
export function memberLink(address, words = address) {
  const isAddress = /^([a-z0-9._-]+|\[[0-9a-f:.]+\]):[0-9]{1,5}$/i.test(address);
  return isAddress ? html("a", { href: `${location.protocol}//${address}/`, rel: "noreferrer" }, words) : html("span", {}, words);
}
