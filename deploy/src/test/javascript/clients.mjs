// Gives three browser XMPP clients a common interface: `come` logs in or resumes the previous page's session, `say` sends a message,
// `hear` waits for one, and `leave` logs out. The URL of the service selects WebSocket or BOSH.
const { XMPP, Strophe, $pres, $msg } = globalThis;
const DOMAIN = "trestle.test";

const heard = new Set();
const listeners = new Set();

function hear(body) {
  heard.add(body);
  for (const listener of listeners) listener();
}

/** This library does not save its session across page loads, so the adapter does. */
function xmppJs(service, username, password) {
  const { client, xml } = XMPP;
  const entity = client({ service, domain: DOMAIN, resource: "page", username, password });
  const { streamManagement: sm } = entity;
  const kept = JSON.parse(sessionStorage.getItem("stream") ?? "null");
  Object.assign(sm, kept);
  addEventListener("pagehide", () => {
    const outbound = sm.outbound + sm.outbound_q.length;
    sessionStorage.setItem("stream", JSON.stringify({ id: sm.id, inbound: sm.inbound, outbound }));
  });
  entity.on("stanza", (stanza) => stanza.is("message") && hear(stanza.getChildText("body")));
  return {
    come: () =>
      new Promise((resolve, reject) => {
        entity.on("error", reject);
        sm.on("resumed", () => resolve(`resumed ${username}@${DOMAIN}/page`));
        entity.on("online", (address) => entity.send(xml("presence")).then(() => resolve(`new ${address}`), reject));
        entity.start();
      }),
    say: (to, body) => entity.send(xml("message", { to, type: "chat" }, xml("body", {}, body))),
    leave: () => entity.stop(),
  };
}

function stropheJs(service, user, password) {
  const { CONNECTED, ATTACHED, AUTHFAIL, CONNFAIL, DISCONNECTED } = Strophe.Status;
  const connection = new Strophe.Connection(service, { keepalive: true, enableStreamManagement: true });
  const jid = `${user}@${DOMAIN}/page`;
  let left;
  return {
    come: () =>
      new Promise((resolve, reject) => {
        const told = (status, why) => {
          if (status === CONNECTED || status === ATTACHED) {
            const again = status === ATTACHED || connection.hasResumed();
            connection.addHandler((message) => hear(message.querySelector("body")?.textContent) ?? true, null, "message");
            if (!again) connection.send($pres());
            resolve(`${again ? "resumed" : "new"} ${connection.jid}`);
          } else if ([AUTHFAIL, CONNFAIL, DISCONNECTED].includes(status)) {
            reject(new Error(`${status} ${why}`));
            left?.();
          }
        };
        if (sessionStorage.getItem("strophe-bosh-session")) connection.restore(jid, told);
        else connection.connect(jid, password, told);
      }),
    say: async (to, body) => connection.send($msg({ to, type: "chat" }).c("body").t(body)),
    leave: () =>
      new Promise((resolve) => {
        left = resolve;
        connection.disconnect();
      }),
  };
}

/** Runs the complete Converse.js user interface. */
async function converseJs(service, user, password) {
  const { default: converse } = await import("./node_modules/converse.js/dist/converse.min.js");
  let api;
  return {
    come: () =>
      new Promise((resolve) => {
        converse.plugins.add("told", {
          initialize() {
            ({ api } = this._converse);
            api.listen.on("message", ({ attrs }) => hear(attrs.body));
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
          whitelisted_plugins: ["told"],
        });
      }),
    async say(to, body) {
      const chat = await api.chats.open(to);
      await chat.sendMessage({ body });
    },
    leave: () => api.user.logout(),
  };
}

const makers = { "@xmpp/client": xmppJs, "strophe.js": stropheJs, "converse.js": converseJs };
let client;

/** Each function returns a string, because the test's WebDriver client reads only strings. */
globalThis.told = {
  async come(name, service, user, password) {
    client = await makers[name](service, user, password);
    return client.come();
  },
  async say(to, body) {
    await client.say(to, body);
    return "said";
  },
  hear: (body) =>
    new Promise((resolve) => {
      const look = () => heard.has(body) && resolve("heard");
      listeners.add(look);
      look();
    }),
  async leave() {
    await client.leave();
    sessionStorage.clear();
    return "gone";
  },
};
