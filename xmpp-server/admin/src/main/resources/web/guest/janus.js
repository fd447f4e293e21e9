// The media mode with a media server: one connection sends the local media, and one receives that of all others. The page talks
// only to the call bridge; docs/reference/media-protocol.md describes the requests.
import {totalOf} from './connection-monitor.js';
import {kindOf, SOURCES} from './local-media.js';
import {QualityRating} from './quality.js';
import {addSource, updateSenders} from './senders.js';
import {ServerConnection} from './server-connection.js';
import {adaptLayers, simulcastEncodings} from './simulcast.js';
import {xml} from './xmpp.js';

const MEDIA = 'urn:trestle:calls:media:0';
/** The interval between reports of the tile sizes and the packet loss, and the delay that combines changes of the layout. */
const REPORT_MILLIS = 2_000, RESIZE_MILLIS = 150;
/** The silence after which a connection counts as lost. On a network that stalls repeatedly, rejoining would not help. */
const STALL_MILLIS = 1_750, PATIENT_STALL_MILLIS = 6_000, FREQUENT_STALLS = 3, STALL_MEMORY_MILLIS = 60_000;
/** The time within which a connection must be established, after none, one and more consecutive timeouts. Browsers would wait much longer. */
const CONNECT_MILLIS = [5_000, 10_000, 20_000];
/** The delay before a failure leads to a rejoin, so that a persistent one does not cause a tight loop. */
const FAILURE_DELAY_MILLIS = 500;
/** A participant whose audio has stopped for this long has lost its connection to the server. */
const SILENT_FEED_SECONDS = 2;
/** The fewest packets from which a loss rate is computed. */
const MIN_LOSS_SAMPLE = 50;

/** The times of the recent stalls, across rejoins. @type {number[]} */
let stalls = [];
/** The consecutive stays that have ended before their connections were established. */
let connectFailures = 0;

/**
 * @typedef {object} Feed
 * @property {Map<import('./local-media.js').Source, RTCRtpTransceiver>} transceivers
 * @property {QualityRating} rating
 * @property {number} silentSeconds for how long nothing has arrived from a participant who claims to be audible
 */

/** Implements `CallMedia`. A participant's media is a feed, whose ID is that of the participant's stay. */
export class JanusMedia {
  #context;
  #sending;
  /** @type {ServerConnection | null} */
  #receiving = null;
  /** @type {Map<string, Feed>} */
  #feeds = new Map();
  /** The heights in pixels at which the videos of each participant are shown, by JID. @type {Map<string, Record<string, number>>} */
  #heights = new Map();
  #uplink = new QualityRating();
  #version = 0;
  /** The packets since the loss was last reported. */
  #packets = {received: 0, lost: 0};
  #reportTimer = 0;
  #closed = false;

  /** @param {import('./media-modes.js').MediaContext} context */
  constructor(context) {
    this.#context = context;
    const sending = this.#sending = this.#connect('send');
    for (const source of context.sources) {
      const track = context.track(source);
      addSource(sending.peer, source, track, {direction: 'sendonly', ...(kindOf(source) === 'video' && {sendEncodings: simulcastEncodings(track)})});
    }
    sending.enqueue(async () => {
      await sending.peer.setLocalDescription();
      const result = await this.#sendRequest('publish', {}, sending.peer.localDescription?.sdp ?? '');
      await sending.setRemote('answer', result.getElementsByTagNameNS(MEDIA, 'answer')[0]?.textContent ?? '');
    });
    this.#scheduleReport(REPORT_MILLIS);
  }

  /** @returns {import('./quality.js').Link} */
  get server() {
    return {state: this.#receiving?.state === 'reconnecting' ? 'reconnecting' : this.#sending.state, quality: this.#uplink.value};
  }

  /**
   * @param {string} jid
   * @returns {import('./media-modes.js').RemoteMedia | null}
   */
  remote(jid) {
    const person = this.#context.people.get(jid), feed = person?.here ? this.#feeds.get(person.session) : undefined;
    if (!feed || !this.#receiving) return null;
    const {transceivers, rating} = feed, {state} = this.#receiving;
    return {
      tracks: Object.fromEntries([...transceivers].map(([source, {receiver}]) => [source, receiver.track])),
      state: state === 'connected' && feed.silentSeconds >= SILENT_FEED_SECONDS ? 'reconnecting' : state, quality: rating.value,
      loudness: () => transceivers.get('microphone')?.receiver.getSynchronizationSources()[0]?.audioLevel ?? 0};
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
   * @param {import('./local-media.js').Source} source
   * @param {number} pixels
   */
  displayed(jid, source, pixels) {
    if (this.#heights.get(jid)?.[source] === pixels) return;
    this.#heights.set(jid, {...this.#heights.get(jid), [source]: pixels});
    this.#scheduleReport(RESIZE_MILLIS);
  }

  tracksChanged() {
    this.#sending.enqueue(() => updateSenders(this.#sending.peer, this.#context));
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

  close() {
    this.#closed = true;
    connectFailures = [this.#sending, this.#receiving].some((each) => each?.state === 'connecting') ? connectFailures + 1 : 0;
    clearTimeout(this.#reportTimer);
    this.#sending.close();
    this.#receiving?.close();
  }

  #receiver() {
    return this.#receiving ??= this.#connect('receive');
  }

  /** @param {'send' | 'receive'} connection */
  #connect(connection) {
    const {client, network, changed, failed, rejoin} = this.#context;
    stalls = stalls.filter((time) => performance.now() - time < STALL_MEMORY_MILLIS);
    const limits = {stallMillis: stalls.length < FREQUENT_STALLS ? STALL_MILLIS : PATIENT_STALL_MILLIS,
      connectMillis: CONNECT_MILLIS[Math.min(connectFailures, CONNECT_MILLIS.length - 1)]};
    return new ServerConnection(network, limits, {
      changed,
      measured: (measurement) => this.#measured(connection, measurement),
      silent: () => client.check(),
      candidate: (candidate) => { this.#sendRequest('candidate', {connection}, candidate).catch(() => undefined); }, // Another one may work.
      failed: (error) => {
        console.warn(`the ${connection} connection has failed: ${error}`);
        client.check();
        failed();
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

  /**
   * @param {'send' | 'receive'} connection
   * @param {import('./connection-monitor.js').Measurement} measurement
   */
  #measured(connection, measurement) {
    const {inbound, outboundLoss, rttMillis} = measurement;
    if (connection === 'send') {
      this.#uplink.add(totalOf([]), outboundLoss, rttMillis);
    } else {
      this.#packets = totalOf([this.#packets, ...inbound.values()]);
      for (const {session, audible} of this.#context.people.values()) {
        const feed = this.#feeds.get(session);
        if (!feed) continue;
        const packets = totalOf([...feed.transceivers.values()].map(({mid}) => inbound.get(mid ?? '')));
        feed.rating.add(packets, null, null);
        feed.silentSeconds = audible && !packets.received ? feed.silentSeconds + 1 : 0;
      }
    }
    this.#context.measured(measurement);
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
    for (const stream of streams) {
      const id = stream.getAttribute('feed') ?? '', transceiver = transceivers.find(({mid}) => mid === stream.getAttribute('mid'));
      if (!transceiver) continue;
      const feed = this.#feeds.get(id) ?? {rating: new QualityRating(), silentSeconds: 0, ...known.get(id), transceivers: new Map()};
      // An older bridge names no source, and carries only a microphone and a camera.
      const source = SOURCES.find((each) => each === stream.getAttribute('source')) ?? (transceiver.receiver.track.kind === 'audio' ? 'microphone' : 'camera');
      feed.transceivers.set(source, transceiver);
      this.#feeds.set(id, feed);
    }
    this.#context.changed();
    this.#scheduleReport(0);
  }

  #adaptLayers() {
    // A browser that refuses the change keeps its previous layers.
    this.#sending.enqueue(() => Promise.allSettled(this.#sending.peer.getSenders().filter(({track}) => track?.kind === 'video').map(adaptLayers)));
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
      const tiles = [...this.#context.people].flatMap(([jid, {here, session, sharesScreen}]) => Object.entries((here && this.#heights.get(jid)) || {})
        .filter(([source]) => source === 'camera' || sharesScreen)
        .map(([source, height]) => xml('tile', MEDIA, {feed: session, source, height})));
      await this.#sendRequest('view', {loss: this.#lossPercent()}, ...tiles).catch(() => undefined);
    }
    this.#scheduleReport(REPORT_MILLIS);
  }

  /** Returns the loss since the previous report. */
  #lossPercent() {
    const {received, lost} = this.#packets;
    if (received + lost < MIN_LOSS_SAMPLE) return 0;
    this.#packets = totalOf([]);
    return Math.round((100 * lost) / (received + lost));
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
