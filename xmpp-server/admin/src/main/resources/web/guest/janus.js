// The media mode with a media server. The page talks only to the call bridge; docs/reference/spaces-protocol.md describes the requests.
import {totalOf} from './connection-monitor.js';
import {JanusConnections, MEDIA} from './janus-connections.js';
import {MediaRecovery} from './media-recovery.js';
import {QualityRating} from './quality.js';
import {MAX_HEIGHTS} from './video-reduction.js';
import {xml} from './xmpp.js';

/** The interval between reports of the tile sizes and the packet loss, and the delay that combines changes of the layout. */
const REPORT_MILLIS = 2_000, RESIZE_MILLIS = 150;
/** A participant whose audio has stopped for this long has lost its connection to the server. */
const SILENT_FEED_SECONDS = 2;
/** The fewest packets from which a loss rate is computed. */
const MIN_LOSS_SAMPLE = 50;

/** Implements `CallMedia`. A participant's media is a feed, whose ID is that of the participant's stay. */
export class JanusMedia {
  #context;
  #recovery;
  #current;
  /** @type {JanusConnections | null} */
  #replacement = null;
  #generations = 0;
  /** The heights in pixels at which the videos of each participant are shown, by JID. @type {Map<string, Record<string, number>>} */
  #heights = new Map();
  #uplink = new QualityRating();
  /** The packets since the loss was last reported. */
  #packets = {received: 0, lost: 0};
  #reportTimer = 0;
  #closed = false;

  /** @param {import('./media-modes.js').MediaContext} context */
  constructor(context) {
    this.#context = context;
    this.#recovery = new MediaRecovery(context.client.roundTrip, {
      canReplace: context.canReplace,
      current: () => this.#current.condition,
      replacement: () => this.#replacement?.condition,
      refreshRelays: context.refresh,
      openReplacement: () => {
        console.warn('the connection has stalled; opening a replacement');
        this.#replacement = this.#open();
      },
      discardReplacement: () => this.#discardReplacement(),
      switchToReplacement: () => this.#switchToReplacement(),
      reportFailure: (reason) => {
        console.warn(`the connection has failed: ${reason}`);
        context.client.check();
        context.failed();
      },
      rejoin: context.rejoin});
    this.#current = this.#open();
    this.#scheduleReport(REPORT_MILLIS);
  }

  /** @returns {import('./quality.js').Link} */
  get server() {
    return {state: this.#current.state, quality: this.#uplink.value};
  }

  /**
   * @param {string} jid
   * @returns {import('./media-modes.js').RemoteMedia | null}
   */
  remote(jid) {
    const {feeds, receiving} = this.#current, person = this.#context.people.get(jid), feed = person?.here ? feeds.get(person.session) : undefined;
    if (!feed || !receiving) return null;
    const {transceivers, rating} = feed, {state} = receiving;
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
    this.#current.updateTracks();
    this.#replacement?.updateTracks();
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
    [this.#current, this.#replacement].find((each) => each?.generation === Number(request.getAttribute('generation')))?.handle(request);
    return true;
  }

  close() {
    this.#closed = true;
    clearTimeout(this.#reportTimer);
    this.#recovery.close();
    this.#current.close();
    this.#replacement?.close();
  }

  #open() {
    /** @type {JanusConnections} */
    const connections = new JanusConnections(this.#context, this.#generations++, {
      connectMillis: () => this.#recovery.connectMillis,
      sampled: () => this.#recovery.update(),
      feedsChanged: () => this.#feedsChanged(),
      measured: (connection, measurement) => connections === this.#current && this.#measured(connection, measurement),
      failed: (error) => {
        if (connections === this.#current) this.#recovery.currentFailed(error);
        else if (connections === this.#replacement) this.#recovery.replacementFailed(error);
      }});
    return connections;
  }

  #discardReplacement() {
    this.#replacement?.request('discard').catch(() => undefined); // The bridge may have discarded it already.
    this.#replacement?.close();
    this.#replacement = null;
  }

  async #switchToReplacement() {
    const old = this.#current;
    this.#current = this.#replacement ?? old;
    this.#replacement = null;
    const confirmed = this.#current.request('switch');
    this.#context.replaced();
    this.#feedsChanged();
    // The bridge would take an earlier end of the old connections for a failure, and ask for a rejoin.
    await confirmed.finally(() => old.close());
  }

  #feedsChanged() {
    this.#context.changed();
    this.#scheduleReport(0);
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
        const feed = this.#current.feeds.get(session);
        if (!feed) continue;
        const packets = totalOf([...feed.transceivers.values()].map(({mid}) => inbound.get(mid ?? '')));
        feed.rating.add(packets, null, null);
        feed.silentSeconds = audible && !packets.received ? feed.silentSeconds + 1 : 0;
      }
    }
    this.#context.measured(measurement);
  }

  /** @param {number} millis */
  #scheduleReport(millis) {
    clearTimeout(this.#reportTimer);
    if (!this.#closed) this.#reportTimer = setTimeout(() => this.#report(), millis);
  }

  /** Tells the bridge what it needs for the choice of simulcast layers. A lost report is replaced by the next one. */
  async #report() {
    this.#current.adaptLayers();
    if (this.#current.receiving) {
      const maxHeight = MAX_HEIGHTS[this.#context.reduction()];
      const tiles = [...this.#context.people].flatMap(([jid, {here, session, sharesScreen}]) => Object.entries((here && this.#heights.get(jid)) || {})
        .filter(([source]) => source === 'camera' || sharesScreen)
        .map(([source, height]) => xml('tile', MEDIA, {feed: session, source, height: source === 'camera' ? Math.min(height, maxHeight) : height})));
      await this.#current.request('view', {loss: this.#lossPercent()}, ...tiles).catch(() => undefined);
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
}
