// An xmpp.js bridge that keeps the library's redirects and reconnection; see StockBridgesIT.java.
import { component, xml } from "@xmpp/component";

const [domain, password, host, port] = process.argv.slice(2);
const bridge = component({ service: `xmpp://${host}:${port}`, domain, password });

/** @type {Set<string>} */
const participants = new Set();
let ticking = true;

/** @param {Error} error */
function report(error) {
  console.error(`xmpp.js: ${error.name} ${error.message}`);
}

/** @param {string} id */
function broadcast(id) {
  for (const to of participants) bridge.send(xml("message", { type: "groupchat", from: `call@${domain}`, to, id }, xml("body", {}, id))).catch(report);
}

bridge.on("error", report);
bridge.on("stanza", (/** @type {ReturnType<typeof xml>} */ stanza) => {
  const { from, to, type, id } = stanza.attrs;
  if (stanza.is("presence") && type === "unavailable") {
    participants.delete(from);
  } else if (stanza.is("presence") && !type) {
    participants.add(from);
    bridge.send(xml("presence", { from: to, to: from })).catch(report);
  } else if (stanza.is("message") && type !== "error") {
    ticking = !id.endsWith("/quiet");
    broadcast(id);
  }
});
bridge.start().catch(report);
setInterval(() => ticking && bridge.status === "online" && broadcast("tick"), 200);
