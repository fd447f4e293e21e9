// One generation of the two connections to the media server: one sends the local media, and one receives that of all others.
// docs/reference/spaces-protocol.md describes the requests.
import {kindOf, SOURCES} from './local-media.js';
import {QualityRating} from './quality.js';
import {addSource, updateSenders} from './senders.js';
import {ServerConnection} from './server-connection.js';
import {adaptLayers, simulcastEncodings} from './simulcast.js';
import {xml} from './xmpp.js';

export const MEDIA = 'urn:trestle:calls:media:0';

/**
 * @typedef {object} Feed
 * @property {Map<import('./local-media.js').Source, RTCRtpTransceiver>} transceivers
 * @property {QualityRating} rating
 * @property {number} silentSeconds for how long nothing has arrived from a participant who claims to be audible
 */
/**
 * @typedef {object} JanusEvents
 * @property {() => number} connectMillis returns how long a new connection may take to be established
 * @property {() => void} sampled the condition may have changed
 * @property {() => void} feedsChanged
 * @property {(connection: 'send' | 'receive', measurement: import('./connection-monitor.js').Measurement) => void} measured
 * @property {(error: unknown) => void} failed
 */

export class JanusConnections {
  /** The media of the other participants, by the ID of their stay. @type {Map<string, Feed>} */
  feeds = new Map();
  /** @type {ServerConnection | null} */
  receiving = null;
  #sending;
  #context;
  #events;
  #version = 0;

  /**
   * @param {import('./media-modes.js').MediaContext} context
   * @param {number} generation
   * @param {JanusEvents} events
   */
  constructor(context, generation, events) {
    this.#context = context;
    this.#events = events;
    this.generation = generation;
    const sending = this.#sending = this.#connect('send');
    for (const source of context.sources) {
      const track = context.track(source);
      addSource(sending.peer, source, track, {direction: 'sendonly', ...(kindOf(source) === 'video' && {sendEncodings: simulcastEncodings(track, 0)})});
    }
    sending.enqueue(async () => {
      await sending.peer.setLocalDescription();
      const result = await this.request('publish', {}, sending.peer.localDescription?.sdp ?? '');
      await sending.setRemote('answer', result.getElementsByTagNameNS(MEDIA, 'answer')[0]?.textContent ?? '');
    });
  }

  get state() {
    return this.receiving?.state === 'reconnecting' ? 'reconnecting' : this.#sending.state;
  }

  /** The condition of the worse connection. */
  get condition() {
    const both = [this.#sending.condition, this.receiving?.condition];
    return /** @type {const} */ (['stalled', 'pending']).find((condition) => both.includes(condition)) ?? 'working';
  }

  /** @param {Element} request an offer or a candidate from the bridge */
  handle(request) {
    if (request.localName === 'offer') {
      this.#offered(request);
    } else if (request.localName === 'candidate') {
      (request.getAttribute('connection') === 'send' ? this.#sending : this.#receiver()).addCandidate(request.textContent ?? '');
    }
  }

  updateTracks() {
    this.#sending.enqueue(() => updateSenders(this.#sending.peer, this.#context));
    this.adaptLayers();
  }

  adaptLayers() {
    // A browser that refuses the change keeps its previous layers.
    this.#sending.enqueue(() => Promise.allSettled(this.#sending.peer.getSenders().filter(({track}) => track?.kind === 'video')
      .map((sender) => adaptLayers(sender, this.#context.reduction()))));
  }

  /**
   * @param {string} name
   * @param {Record<string, string | number>} [attributes]
   * @param {...(Element | string)} content
   */
  request(name, attributes, ...content) {
    const {client, callJid, session} = this.#context;
    return client.sendIq('set', callJid, xml(name, MEDIA, {session, generation: this.generation || null, ...attributes}, ...content));
  }

  close() {
    this.#sending.close();
    this.receiving?.close();
  }

  #receiver() {
    return this.receiving ??= this.#connect('receive');
  }

  /** @param {'send' | 'receive'} connection */
  #connect(connection) {
    const {client, network, changed} = this.#context, {connectMillis, sampled, measured, failed} = this.#events;
    return new ServerConnection(network, client.roundTrip, connectMillis(), {
      sampled, failed,
      changed: () => {
        sampled();
        changed();
      },
      measured: (measurement) => measured(connection, measurement),
      silent: () => client.check(),
      candidate: (candidate) => { this.request('candidate', {connection}, candidate).catch(() => undefined); }, // Another one may work.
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
      await this.request('answer', {version}, receiving.peer.localDescription?.sdp ?? '');
    });
  }

  /**
   * @param {Element[]} streams
   * @param {RTCRtpTransceiver[]} transceivers
   */
  #assignFeeds(streams, transceivers) {
    const known = this.feeds;
    this.feeds = new Map();
    for (const stream of streams) {
      const id = stream.getAttribute('feed') ?? '', transceiver = transceivers.find(({mid}) => mid === stream.getAttribute('mid'));
      const source = SOURCES.find((each) => each === stream.getAttribute('source'));
      if (!transceiver || !source) continue;
      const feed = this.feeds.get(id) ?? {rating: new QualityRating(), silentSeconds: 0, ...known.get(id), transceivers: new Map()};
      feed.transceivers.set(source, transceiver);
      this.feeds.set(id, feed);
    }
    this.#events.feedsChanged();
  }
}
