// Gives three browser XMPP clients a common interface: `logIn` logs in or resumes the previous page's session, `send` sends a message,
// `awaitMessage` waits for one, and `logOut` logs out. The URL of the service selects WebSocket or BOSH.
const { XMPP, Strophe, $pres, $msg } = globalThis;
const DOMAIN = "trestle.test";

const received = new Set();
const listeners = new Set();

function onMessage(body) {
  received.add(body);
  for (const listener of listeners) listener();
}

/** This library does not save its session across page loads, so the adapter does. */
function xmppJs(service, username, password) {
  const { client, xml } = XMPP;
  const entity = client({ service, domain: DOMAIN, resource: "page", username, password });
  const { streamManagement: sm } = entity;
  const saved = JSON.parse(sessionStorage.getItem("stream") ?? "null");
  Object.assign(sm, saved);
  addEventListener("pagehide", () => {
    const outbound = sm.outbound + sm.outbound_q.length;
    sessionStorage.setItem("stream", JSON.stringify({ id: sm.id, inbound: sm.inbound, outbound }));
  });
  entity.on("stanza", (stanza) => stanza.is("message") && onMessage(stanza.getChildText("body")));
  return {
    logIn: () =>
      new Promise((resolve, reject) => {
        entity.on("error", reject);
        sm.on("resumed", () => resolve(`resumed ${entity.jid}`));
        entity.on("online", (address) => entity.send(xml("presence")).then(() => resolve(`new ${address}`), reject));
        entity.start();
      }),
    send: (to, body) => entity.send(xml("message", { to, type: "chat" }, xml("body", {}, body))),
    logOut: () => entity.stop(),
  };
}

function stropheJs(service, user, password) {
  const { CONNECTED, ATTACHED, AUTHFAIL, CONNFAIL, DISCONNECTED } = Strophe.Status;
  const connection = new Strophe.Connection(service, { keepalive: true, enableStreamManagement: true });
  const jid = `${user}@${DOMAIN}/page`;
  let onDisconnected;
  return {
    logIn: () =>
      new Promise((resolve, reject) => {
        const onStatus = (status, condition) => {
          if (status === CONNECTED || status === ATTACHED) {
            const resumed = status === ATTACHED || connection.hasResumed();
            connection.addHandler((message) => onMessage(message.querySelector("body")?.textContent) ?? true, null, "message");
            if (!resumed) connection.send($pres());
            resolve(`${resumed ? "resumed" : "new"} ${connection.jid}`);
          } else if ([AUTHFAIL, CONNFAIL, DISCONNECTED].includes(status)) {
            reject(new Error(`${status} ${condition}`));
            onDisconnected?.();
          }
        };
        if (sessionStorage.getItem("strophe-bosh-session")) connection.restore(jid, onStatus);
        else connection.connect(jid, password, onStatus);
      }),
    send: async (to, body) => connection.send($msg({ to, type: "chat" }).c("body").t(body)),
    logOut: () =>
      new Promise((resolve) => {
        onDisconnected = resolve;
        connection.disconnect();
      }),
  };
}

const loggedErrors = [];
console.error = (...parts) => loggedErrors.push(parts.join(" "));

/** Rejects with the page's logged errors and the result of `describe` if the promise does not settle within a minute. */
function inTime(promise, describe = () => null) {
  const failure = () => new Error(`timed out: ${JSON.stringify({ state: describe(), loggedErrors })}`);
  return Promise.race([promise, new Promise((_, reject) => setTimeout(() => reject(failure()), 60_000))]);
}

/** Resolves with the first true value of `find`, which is called at once and whenever the Converse model or collection changes. */
function whenFound(model, find, describe) {
  const found = new Promise((resolve) => {
    const check = () => find() && resolve(find());
    model.on("all", check);
    check();
  });
  return inTime(found, describe);
}

function findMessage(chat, matches) {
  const describe = () => chat.messages.map((message) => message.pick("body", "plaintext", "message", "error_text", "upload"));
  return whenFound(chat.messages, () => chat.messages.find(matches), describe);
}

/** Runs the complete Converse.js user interface. */
async function converseJs(service, user, password) {
  const src = "./node_modules/converse.js/dist/converse.min.js";
  // Converse looks for its script element to find the WebAssembly module that OMEMO needs.
  document.head.append(Object.assign(document.createElement("script"), { type: "module", src }));
  const { default: converse } = await import(src);
  let api;
  return {
    logIn: () =>
      new Promise((resolve) => {
        converse.plugins.add("test-adapter", {
          initialize() {
            ({ api } = this._converse);
            api.listen.on("message", ({ attrs }) => onMessage(attrs.body));
            api.listen.on("connected", () => {
              const connection = api.connection.get();
              resolve(`${connection.hasResumed() ? "resumed" : "new"} ${connection.jid}`);
            });
          },
        });
        converse.initialize({
          [service.startsWith("http") ? "bosh_service_url" : "websocket_url"]: service,
          allow_non_roster_messaging: true,
          assets_path: "/node_modules/converse.js/dist/",
          auto_login: true,
          discover_connection_methods: false,
          jid: `${user}@${DOMAIN}/page`,
          password,
          view_mode: "fullscreen",
          whitelisted_plugins: ["test-adapter"],
        });
      }),
    async send(to, body) {
      const chat = await api.chats.open(to);
      await chat.sendMessage({ body });
    },
    awaitEncryption: () => inTime(api.waitUntil("OMEMOInitialized")),
    async sendEncrypted(to, body) {
      const chat = await api.chats.open(to);
      await whenFound(chat, () => chat.get("omemo_supported"));
      chat.save({ omemo_active: true });
      await chat.sendMessage({ body });
    },
    async upload(to, file) {
      const chat = await api.chats.open(to);
      await inTime(chat.sendFiles([file]));
      return (await findMessage(chat, (message) => message.get("oob_url"))).get("oob_url");
    },
    async awaitInChat(contact, text) {
      const chat = await api.chats.open(contact);
      const found = await findMessage(chat, (message) => (message.get("plaintext") ?? message.get("body")) === text);
      return `${found.get("is_archived") ? "archived" : "live"} ${found.get("is_encrypted") ? "encrypted" : "plain"}`;
    },
    logOut: () => api.user.logout(),
  };
}

const adapters = { "@xmpp/client": xmppJs, "strophe.js": stropheJs, "converse.js": converseJs };
let client;

/** Each function returns a string, because the test's WebDriver client reads only strings. */
globalThis.testClient = {
  async logIn(name, service, user, password) {
    client = await adapters[name](service, user, password);
    return client.logIn();
  },
  async send(to, body) {
    await client.send(to, body);
    return "sent";
  },
  awaitMessage: (body) =>
    new Promise((resolve) => {
      const check = () => received.has(body) && resolve("received");
      listeners.add(check);
      check();
    }),
  // Only Converse supports the next four functions.
  awaitEncryption: () => client.awaitEncryption().then(() => "ready"),
  sendEncrypted: (to, body) => client.sendEncrypted(to, body).then(() => "sent"),
  upload: (to, name, content) => client.upload(to, new File([content], name, { type: "text/plain" })),
  awaitInChat: (contact, text) => client.awaitInChat(contact, text),
  download: (link) => fetch(link).then((response) => response.text()),
  async logOut() {
    await client.logOut();
    sessionStorage.clear();
    return "logged out";
  },
};
