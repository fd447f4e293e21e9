// Sends each line of its input as a message with xmpp.js, Strophe.js or StanzaJS. LineSender.java describes the arguments and the output.
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";

/** @typedef {{send: (body: string) => unknown, stop: () => unknown}} Sender */

const [library, jid, recipient, server, fallback] = process.argv.slice(2);
const password = process.env.PASSWORD;
const type = recipient.includes("@conference.") ? "groupchat" : "chat";
let isOnline = false;

process.env.NODE_TLS_REJECT_UNAUTHORIZED = "0";
process.removeAllListeners("warning");

/** @param {"online" | "resumed"} event */
function connected(event) {
  isOnline = true;
  console.log(event);
}

/** @returns {Promise<Sender>} */
async function xmppJs() {
  const { client, xml } = await import("@xmpp/client");
  const [username, domain] = jid.split("@");
  const entity = client({ service: `xmpp://${server}`, domain, username, password });
  entity.on("error", (error) => console.log(`error ${error}`));
  entity.on("disconnect", () => {
    isOnline = false;
    entity.options.service = `xmpp://${fallback ?? server}`;
  });
  entity.on("stanza", (stanza) => {
    if (stanza.getChild("body")) console.log(`received ${stanza.getChildText("body")}`);
  });
  entity.on("online", () => connected("online"));
  entity.streamManagement.on("resumed", () => connected("resumed"));
  await entity.start();
  if (type === "groupchat") await entity.send(xml("presence", { to: `${recipient}/${username}` }));
  return {
    send: (body) => entity.send(xml("message", { to: recipient, type }, xml("body", {}, body))),
    stop: () => entity.stop(),
  };
}

/** @returns {Promise<Sender>} */
async function stropheJs() {
  const { Strophe, $msg } = await import("strophe.js");
  Strophe.setLogLevel(Strophe.LogLevel.WARN);
  const options = fallback ? { enableStreamManagement: true } : {};
  const connection = new Strophe.Connection(`wss://${server}/xmpp-websocket`, options);
  let isStopping = false;
  /** @param {Element} message */
  const received = (message) => {
    console.log(`received ${message.getElementsByTagName("body")[0]?.textContent}`);
    return true;
  };
  /** @param {number} status */
  const changed = (status) => {
    if (status === Strophe.Status.CONNECTED) {
      connection.addHandler(received, null, "message");
      connected(connection.hasResumed() ? "resumed" : "online");
    } else if (status === Strophe.Status.DISCONNECTED && fallback && !isStopping) {
      isOnline = false;
      connection.service = `wss://${fallback}/xmpp-websocket`;
      setTimeout(() => connection.connect(jid, password, changed), 1000);
    }
  };
  connection.connect(jid, password, changed);
  return {
    send: (body) => connection.send($msg({ to: recipient, type }).c("body").t(body)),
    stop() {
      isStopping = true;
      connection.disconnect();
    },
  };
}

/** @returns {Promise<Sender>} */
async function stanzaJs() {
  const { createClient } = await import("stanza");
  /** @param {string} address */
  const transports = (address) => ({ websocket: `wss://${address}/xmpp-websocket`, bosh: false });
  const client = createClient({ jid, password, transports: transports(server) });
  let isStopping = false;
  let reconnection;
  client.on("session:started", () => connected("online"));
  client.on("stream:management:resumed", () => connected("resumed"));
  client.on("message", (message) => console.log(`received ${message.body}`));
  client.on("disconnected", () => {
    isOnline = false;
    clearTimeout(reconnection);
    client.updateConfig({ transports: transports(fallback ?? server) });
    if (!isStopping) reconnection = setTimeout(() => client.connect(), 1000);
  });
  // After a write to a closing socket, the library does not report the disconnection, with any server.
  setInterval(() => isOnline && client.transport?.destroyed && client.transport.disconnect(false), 200).unref();
  process.on("unhandledRejection", (error) => console.log(`error ${error}`));
  client.connect();
  return {
    send: (body) => client.sendMessage({ to: recipient, type, body }),
    async stop() {
      isStopping = true;
      await client.disconnect();
    },
  };
}

const sender = await { "xmpp.js": xmppJs, "Strophe.js": stropheJs, StanzaJS: stanzaJs }[library]();

/**
 * Returns whether the library has accepted the message. xmpp.js refuses one whose write fails, and leaves it to the program.
 * @param {string} body
 */
async function trySend(body) {
  try {
    await sender.send(body);
    return true;
  } catch (error) {
    console.log(`refused ${error}`);
    return false;
  }
}

for await (const line of createInterface({ input: process.stdin })) {
  while (!isOnline || !(await trySend(line))) await sleep(20);
}
await sender.stop();
