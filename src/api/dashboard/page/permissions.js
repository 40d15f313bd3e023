// What the token may do, so that the page offers nothing that would be refused. The member still checks every request.
import { get } from "./ask.js";
import { byId, setText } from "./dom.js";
import { currentToken } from "./session.js";

let token = {};
let loadedFor = null;

// A refreshed token has other permissions if the user's groups have changed.
export const arePermissionsCurrent = () => loadedFor === currentToken();

export async function loadPermissions() {
  const wanted = currentToken();
  token = await get("/v1/token");
  loadedFor = wanted;
  const name = `${token.name ?? ""}${token.email ? ` <${token.email}>` : ""}`;
  setText(byId("account-name"), name);
  byId("account-name").title = name;
}

// Permissions for keys list prefixes. Those for topics and groups list names, in which a final * makes a prefix.
export function may(permission, name) {
  if (permission === "get" || permission === "put") return token[permission].some((prefix) => name.startsWith(prefix));
  return token[permission].some((pattern) => (pattern.endsWith("*") ? name.startsWith(pattern.slice(0, -1)) : name === pattern));
}

export const mayAny = (...permissions) => permissions.some((permission) => token[permission].length > 0);
// The offsets of `redrive` belong to the owner of their queue.
export const mayUseGroup = (name) => mayAny("view") && (may("group", name.replace(/\.redrive$/, "")) || token.group.includes(name));
export const mayOperate = () => token.operate;
export const maySeeTopics = () => mayAny("monitor", "append", "manage");
export const readablePrefixes = () => [...new Set(token.get)];
