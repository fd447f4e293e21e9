// The media mode with a media server: one connection sends the local media, and one receives that of all others. The page talks
// only to the call bridge; docs/reference/media-protocol.md describes the requests.
import {ServerConnection} from './server-connection.js';
import {adaptLayers, simulcastEncodings} from './simulcast.js';
import {xml} from './xmpp.js';

const MEDIA = 'urn:trestle:calls:media:0';
/** The interval between reports of the tile sizes and the packet loss, and the delay that combines changes of the layout. */
const REPORT_MILLIS = 2_000, RESIZE_MILLIS = 150;
/** The silence after which a connection counts as lost. On a network that stalls repeatedly, rejoining would not help. */
const STALL_MILLIS = 1_750, PATIENT_STALL_MILLIS = 6_000, FREQUENT_STALLS = 3, STALL_MEMORY_MILLIS = 60_000;
/** The delay before a failure leads to a rejoin, so that a persistent one does not cause a tight loop. */
const FAILURE_DELAY_MILLIS = 500;
/** The fewest packets from which a loss rate is computed. */
const MIN_LOSS_SAMPLE = 50;

/** The times of the recent stalls, across rejoins. @type {number[]} */
let stalls = [];

/** Implements `CallMedia`. A participant's media is a feed, whose ID is that of the participant's stay. */
export class JanusMedia {
  #context;
  #sending;
  /** @type {ServerConnection | null} */
  #receiving = null;
  /** @type {Record<string, RTCRtpSender>} */
  #senders = {};
  /** @type {Map<string, {stream: MediaStream, audio: RTCRtpReceiver | undefined}>} */
  #feeds = new Map();
  /** The height in pixels at which each participant is shown, by JID. @type {Map<string, number>} */
  #heights = new Map();
  #version = 0;
  #reportedPackets = {received: 0, lost: 0};
  #reportTimer = 0;
  #closed = false;

  /** @param {import('./media-modes.js').MediaContext} context */
  constructor(context) {
    this.#context = context;
    const sending = this.#sending = this.#connect('send'), {own} = context;
    for (const kind of ['audio', 'video']) {
      const sendEncodings = kind === 'video' ? simulcastEncodings(own.track(kind)) : [];
      this.#senders[kind] = sending.peer.addTransceiver(own.track(kind) ?? kind, {direction: 'sendonly', sendEncodings}).sender;
    }
    sending.enqueue(async () => {
      await sending.peer.setLocalDescription();
      const result = await this.#sendRequest('publish', {}, sending.peer.localDescription?.sdp ?? '');
      await sending.setRemote('answer', result.getElementsByTagNameNS(MEDIA, 'answer')[0]?.textContent ?? '');
    });
    this.#scheduleReport(REPORT_MILLIS);
  }

  get reachesServer() {
    return this.#sending.state === 'connected';
  }

  /** @param {string} jid */
  remote(jid) {
    const person = this.#context.people.get(jid), feed = person?.here ? this.#feeds.get(person.session) : undefined;
    if (!feed || !this.#receiving) return null;
    return {stream: feed.stream, state: this.#receiving.state, loudness: () => feed.audio?.getSynchronizationSources()[0]?.audioLevel ?? 0};
  }

  participantChanged() {
    this.#scheduleReport(RESIZE_MILLIS); // A participant who has rejoined has a new feed.
  }

  /** @param {string} jid */
  participantLeft(jid) {
    this.#heights.delete(jid);
  }

  /**
   * @param {string} jid
   * @param {number} pixels
   */
  displayed(jid, pixels) {
    if (this.#heights.get(jid) === pixels) return;
    this.#heights.set(jid, pixels);
    this.#scheduleReport(RESIZE_MILLIS);
  }

  /** @param {string} kind */
  trackChanged(kind) {
    this.#sending.enqueue(() => this.#senders[kind].replaceTrack(this.#context.own.track(kind)));
    this.#adaptLayers();
  }

  resumed() {
    // The connections detect a failed relay themselves.
  }

  /** @param {Element} iq */
  handleRequest(iq) {
    const {client, callJid, session} = this.#context, request = iq.firstElementChild;
    if (iq.getAttribute('from') !== callJid || request?.namespaceURI !== MEDIA) return false;
    client.answer(iq);
    if (request.getAttribute('session') !== session) return true;
    if (request.localName === 'offer') {
      this.#offered(request);
    } else if (request.localName === 'candidate') {
      (request.getAttribute('connection') === 'send' ? this.#sending : this.#receiver()).addCandidate(request.textContent ?? '');
    }
    return true;
  }

  handleNotice() {
    // The only notice about media is the request to rejoin, which the call handles.
  }

  close() {
    this.#closed = true;
    clearTimeout(this.#reportTimer);
    this.#sending.close();
    this.#receiving?.close();
  }

  #receiver() {
    return this.#receiving ??= this.#connect('receive');
  }

  /** @param {'send' | 'receive'} connection */
  #connect(connection) {
    const {network, changed, rejoin} = this.#context;
    stalls = stalls.filter((time) => performance.now() - time < STALL_MEMORY_MILLIS);
    return new ServerConnection(network, stalls.length < FREQUENT_STALLS ? STALL_MILLIS : PATIENT_STALL_MILLIS, {
      changed,
      candidate: (candidate) => { this.#sendRequest('candidate', {connection}, candidate).catch(() => undefined); }, // Another one may work.
      failed: (error) => {
        console.warn(`the ${connection} connection has failed:`, error);
        setTimeout(() => this.#closed || rejoin(), FAILURE_DELAY_MILLIS);
      },
      stalled: () => {
        if (this.#closed) return;
        console.warn(`the ${connection} connection has stalled`);
        if (!stalls.some((time) => performance.now() - time < STALL_MILLIS)) stalls.push(performance.now());
        rejoin();
      },
    });
  }

  /** @param {Element} offer the complete description of the receiving connection, with the feed of each section */
  #offered(offer) {
    const version = Number(offer.getAttribute('version')), receiving = this.#receiver();
    if (version <= this.#version) return; // A node has delivered the request again after a failover.
    this.#version = version;
    receiving.enqueue(async () => {
      await receiving.setRemote('offer', offer.getElementsByTagNameNS(MEDIA, 'sdp')[0]?.textContent ?? '');
      await receiving.peer.setLocalDescription();
      this.#assignFeeds([...offer.getElementsByTagNameNS(MEDIA, 'stream')], receiving.peer.getTransceivers());
      await this.#sendRequest('answer', {version}, receiving.peer.localDescription?.sdp ?? '');
    });
  }

  /**
   * @param {Element[]} streams
   * @param {RTCRtpTransceiver[]} transceivers
   */
  #assignFeeds(streams, transceivers) {
    const known = this.#feeds;
    this.#feeds = new Map();
    for (const feed of new Set(streams.map((stream) => stream.getAttribute('feed') ?? ''))) {
      const mids = streams.filter((stream) => stream.getAttribute('feed') === feed).map((stream) => stream.getAttribute('mid'));
      const receivers = transceivers.filter(({mid}) => mids.includes(mid)).map(({receiver}) => receiver);
      this.#feeds.set(feed, known.get(feed)
        ?? {stream: new MediaStream(receivers.map(({track}) => track)), audio: receivers.find(({track}) => track.kind === 'audio')});
    }
    this.#context.changed();
    this.#scheduleReport(0);
  }

  #adaptLayers() {
    // A browser that refuses the change keeps its previous layers.
    this.#sending.enqueue(() => adaptLayers(this.#senders.video).catch(() => undefined));
  }

  /** @param {number} millis */
  #scheduleReport(millis) {
    clearTimeout(this.#reportTimer);
    if (!this.#closed) this.#reportTimer = setTimeout(() => this.#report(), millis);
  }

  /** Tells the bridge what it needs for the choice of simulcast layers. A lost report is replaced by the next one. */
  async #report() {
    this.#adaptLayers();
    if (this.#receiving) {
      const tiles = [...this.#context.people].filter(([jid, {here}]) => here && this.#heights.has(jid))
        .map(([jid, {session}]) => xml('tile', MEDIA, {feed: session, height: this.#heights.get(jid)}));
      await this.#sendRequest('view', {loss: this.#lossPercent(this.#receiving.packets)}, ...tiles).catch(() => undefined);
    }
    this.#scheduleReport(REPORT_MILLIS);
  }

  /**
   * Returns the loss since the previous report.
   * @param {{received: number, lost: number}} packets
   */
  #lossPercent(packets) {
    const received = packets.received - this.#reportedPackets.received, lost = Math.max(0, packets.lost - this.#reportedPackets.lost);
    if (received >= 0 && received + lost < MIN_LOSS_SAMPLE) return 0;
    this.#reportedPackets = packets;
    return received < 0 ? 0 : Math.round((100 * lost) / (received + lost)); // The totals drop when a stream ends.
  }

  /**
   * @param {string} name
   * @param {Record<string, string | number>} attributes
   * @param {...(Element | string)} content
   */
  #sendRequest(name, attributes, ...content) {
    const {client, callJid, session} = this.#context;
    return client.sendIq('set', callJid, xml(name, MEDIA, {session, ...attributes}, ...content));
  }
}
