// An xmpp.js bridge with one connection and the library's reconnection loop; see DirectBridgesIT.java.
import { readFileSync } from "node:fs";
import { component, xml } from "@xmpp/component";

const [domain, secretFile, ...nodes] = process.argv.slice(2);
const bridge = component({
  service: `xmpp://${nodes[0]}`,
  domain,
  password: (/** @type {(secret: string) => Promise<void>} */ authenticate) => authenticate(readFileSync(secretFile, "utf8")),
});

/** @type {Map<string, string>} The occupant of each user. */
const participants = new Map();

/** @type {ReturnType<typeof xml>[]} */
const unsent = [];
let attempts = 0, ticks = 0;

/** @param {Error} error */
function report(error) {
  console.error(`xmpp.js: ${error.name} ${error.message}`);
}

/** @param {ReturnType<typeof xml>} stanza */
function send(stanza) {
  if (bridge.status === "online") bridge.send(stanza).catch(report);
  else unsent.push(stanza);
}

/** @param {string} id */
function broadcast(id) {
  for (const to of participants.keys()) send(xml("message", { type: "groupchat", from: `call@${domain}`, to, id }, xml("body", {}, id)));
}

/** @param {Record<string, string>} presence its attributes */
function onPresence({ from: user, to: occupant, type }) {
  if (type === "unavailable" && participants.has(user)) {
    for (const to of participants.keys()) send(xml("presence", { from: occupant, to, type }));
    participants.delete(user);
  } else if (!type && !participants.has(user)) {
    for (const [each, other] of participants) {
      send(xml("presence", { from: other, to: user }));
      send(xml("presence", { from: occupant, to: each }));
    }
    participants.set(user, occupant);
    send(xml("presence", { from: occupant, to: user }));
  }
}

bridge.on("error", report);
bridge.on("online", () => unsent.splice(0).forEach(send));
bridge.on("stanza", (/** @type {ReturnType<typeof xml>} */ stanza) => {
  if (stanza.is("presence")) onPresence(stanza.attrs);
  else if (stanza.is("message") && stanza.attrs.type !== "error") broadcast(stanza.attrs.id);
});
bridge.reconnect.on("reconnecting", () => (bridge.options.service = `xmpp://${nodes[++attempts % nodes.length]}`));
bridge.start().catch(report);
setInterval(() => broadcast(`${domain}/tick/${++ticks}`), 100);
