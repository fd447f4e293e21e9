// A cluster of two nodes with one XMPP session, and a call bridge with a media server, as the page of one guest sees them. The
// participant "ann" is always in the call.

const CALLS = 'xmlns="urn:trestle:calls:0"', MEDIA = 'xmlns="urn:trestle:calls:media:0"', MANAGEMENT = 'xmlns="urn:xmpp:sm:3"';
const MUC = "http://jabber.org/protocol/muc";

const parse = (text) => new DOMParser().parseFromString(text, "text/xml").documentElement;
const error = (condition) => `<error type="cancel"><${condition} xmlns="urn:ietf:params:xml:ns:xmpp-stanzas"/></error>`;

export class Server {
  /** A node is `running`, `killed` or `silent`. */
  nodes = { node1: { state: "running" }, node2: { state: "running" } };
  sockets = [];
  sessions = 0;
  acceptsLogins = true;
  /** The error with which tickets are refused, if any. */
  ticketRefusal = "";
  session = null;
  bridge;

  /** @param connections the browser's peer connections */
  constructor(connections) {
    this.connections = connections;
    this.bridge = new Bridge(this, "cb1");
  }

  kill(name) {
    this.nodes[name].state = "killed";
    for (const socket of this.sockets) if (socket.node === this.nodes[name]) socket.down(() => socket.close());
  }

  /** Kills the bridge with its media server, and lets another one host the call. */
  replaceBridge(name) {
    this.bridge.endStay();
    this.bridge = new Bridge(this, name);
  }

  ticket() {
    const { jid, instance, isThirdParty } = this.bridge;
    return { call: jid, name: "Planning", nickname: "bob", ticket: isThirdParty ? "" : "ticket", instance };
  }

  send(name, attributes, content = "") {
    const stanza = `<${name} xmlns="jabber:client" ${attributes}>${content}</${name}>`;
    this.session?.sent.push(stanza);
    this.session?.socket.reply(stanza);
  }

  answer(iq, content = "", type = "result") {
    this.send("iq", `type="${type}" id="${iq.getAttribute("id")}" from="${iq.getAttribute("to")}"`, content);
  }

  refuse(iq, condition) {
    this.answer(iq, error(condition), "error");
  }

  receive(socket, text) {
    const element = parse(text), { localName } = element, { session } = this;
    if (localName === "open") {
      socket.reply('<features xmlns="http://etherx.jabber.org/streams"/>');
    } else if (localName === "auth") {
      socket.reply(this.acceptsLogins ? '<success xmlns="sasl"/>' : '<failure xmlns="sasl"><not-authorized/></failure>');
    } else if (localName === "resume") {
      if (!session) return socket.reply(`<failed ${MANAGEMENT}/>`);
      session.socket = socket;
      socket.reply(`<resumed ${MANAGEMENT} h="${session.received}"/>`);
      for (const stanza of session.sent.slice(Number(element.getAttribute("h")))) socket.reply(stanza);
    } else if (element.firstElementChild?.localName === "bind") {
      socket.reply(`<iq xmlns="jabber:client" type="result" id="${element.getAttribute("id")}"/>`);
    } else if (localName === "enable") {
      this.session = { socket, received: 0, sent: [] };
      socket.reply(`<enabled ${MANAGEMENT} id="${++this.sessions}"/>`);
    } else if (socket === session?.socket && localName === "r") {
      socket.reply(`<a ${MANAGEMENT} h="${session.received}"/>`);
    } else if (socket === session?.socket && element.namespaceURI === "jabber:client") {
      session.received++;
      this.#route(element);
    }
  }

  #route(stanza) {
    const to = stanza.getAttribute("to"), { call, instance } = this.ticket();
    if (to.startsWith(call)) this.bridge.receive(stanza);
    else if (to.includes("@")) return; // This bridge is gone.
    else if (stanza.firstElementChild.localName !== "admit") this.answer(stanza);
    else if (this.ticketRefusal) this.refuse(stanza, this.ticketRefusal);
    else this.answer(stanza, `<call ${CALLS} jid="${call}" name="Planning" nickname="bob" ticket="ticket" instance="${instance}"/>`);
  }
}

let instances = 0;

class Bridge {
  instance = String(++instances);
  features = "hosting replacement";
  isPaused = false;
  isThirdParty = false;
  /** The errors with which joins and replacement connections are refused, if any. */
  joinRefusal = "";
  replacementRefusal = "";
  joins = 0;
  chat = [];
  /** The peer connections of each generation in the present stay, which is null if the guest is not in the call. */
  #generations = null;
  #current = 0;
  #backlog = [];

  constructor(server, name) {
    this.server = server;
    this.jid = `call@${name}.example.com`;
  }

  /** The connection from which the others receive the guest. */
  get published() {
    return this.#generations?.get(this.#current)?.[0];
  }

  resume() {
    this.isPaused = false;
    for (const stanza of this.#backlog.splice(0)) this.receive(stanza);
  }

  endStay() {
    for (const generation of this.#generations?.keys() ?? []) this.#close(generation);
    this.#generations = null;
  }

  #close(generation) {
    for (const connection of this.#generations.get(generation)) connection.isCut = true;
    this.#generations.delete(generation);
  }

  receive(stanza) {
    const { server } = this, request = stanza.firstElementChild;
    if (this.isPaused) this.#backlog.push(stanza);
    else if (stanza.localName === "presence") this.#presence(stanza);
    else if (stanza.localName === "message") this.#message(stanza);
    else if (!request) return; // This is the page's answer to a request.
    else if (!this.#generations) server.refuse(stanza, "not-acceptable");
    else if (request.localName === "ping") server.answer(stanza);
    else this.#media(stanza, request, Number(request.getAttribute("generation")));
  }

  #presence(presence) {
    const announce = (nickname, session, content = "") => this.server.send("presence", `from="${this.jid}/${nickname}"`,
      `<media ${CALLS} audio="on" video="nothing"/><participant ${CALLS} session="${session}">${content}</participant>`);
    this.leaveCause = presence.getElementsByTagName("leave")[0]?.getAttribute("cause");
    if (this.isThirdParty) return this.#plainPresence(presence);
    if (!presence.getElementsByTagName("ticket").length) return;
    if (this.joinRefusal) return this.server.send("presence", `type="error" from="${this.jid}/bob"`, error(this.joinRefusal));
    this.endStay();
    this.#generations = new Map();
    this.#current = 0;
    announce("ann", "ann");
    announce("bob", ++this.joins, `<joined mode="janus" waiting-room="false" receipt="receipt" features="${this.features}"/>`);
  }

  /** Answers as a room of XEP-0045 does, without any extension. */
  #plainPresence(presence) {
    if (presence.hasAttribute("type") || !presence.getElementsByTagNameNS(MUC, "x").length) return;
    this.joins++;
    for (const nickname of ["ann", "bob"]) this.server.send("presence", `from="${this.jid}/${nickname}"`, `<x xmlns="${MUC}#user"/>`);
  }

  #message(message) {
    if (!this.#generations) return;
    this.chat.push(message.textContent);
    this.server.send("message", `type="groupchat" id="${message.getAttribute("id")}" from="${this.jid}/bob"`, `<body>${message.textContent}</body>`);
  }

  #media(iq, request, generation) {
    const { server } = this, connection = server.connections[Number(request.textContent)];
    if (request.getAttribute("session") !== String(this.joins)) return server.refuse(iq, "conflict");
    if (request.localName === "publish") {
      if (generation && this.replacementRefusal) return server.refuse(iq, this.replacementRefusal);
      this.#generations.set(generation, [connection]);
      server.answer(iq, `<answer ${MEDIA}>sdp</answer>`);
      return server.send("iq", `type="set" id="offer" from="${this.jid}"`,
        `<offer ${MEDIA} session="${this.joins}" generation="${generation}" version="1"><stream mid="0" feed="ann" source="microphone"/><sdp>sdp</sdp></offer>`);
    }
    if (!this.#generations.has(generation)) return server.refuse(iq, "conflict");
    if (request.localName === "answer") this.#generations.get(generation).push(connection);
    if (request.localName === "discard") this.#close(generation);
    if (request.localName === "switch") {
      this.#close(this.#current);
      this.#current = generation;
    }
    server.answer(iq);
  }
}
