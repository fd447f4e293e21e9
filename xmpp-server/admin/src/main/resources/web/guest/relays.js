// Selects the relays for a call (XEP-0215) and checks that one of them grants an allocation.

const SERVICES = 'urn:xmpp:extdisco:2';
/** The timeout in milliseconds. The browser normally gives up earlier. */
const TIMEOUT_MILLIS = 40_000;

/**
 * @typedef {{cause: 'network' | 'relay' | 'media' | 'login' | 'bridge', code: number}} Verdict why joining failed:
 *     `network`: no relay responded; `relay`: they refused with this code; `media`: no peer was reached; `login`: the
 *     XMPP login failed; `bridge`: the call refused the guest
 */

/**
 * Returns the nearest relay for each transport, plus a fallback, which is in another site if there is one. More would slow down call setup.
 * @param {Element} answer
 * @returns {RTCIceServer[]}
 */
export function selectIceServers(answer) {
  /** @param {Element} service */
  const read = (service) => {
    /** @param {string} name */
    const attribute = (name) => service.getAttribute(name) ?? '';
    const host = /^[^[]*:/.test(attribute('host')) ? `[${attribute('host')}]` : attribute('host');
    return {type: attribute('type'), transport: attribute('transport') || 'udp', host, port: attribute('port'), site: attribute('site'),
      username: attribute('username'), credential: attribute('password')};
  };
  const all = [...answer.getElementsByTagNameNS(SERVICES, 'service')].map(read).filter(({type, username}) => type.startsWith('turn') && username);
  // A browser that is offered both IP versions may reach only one of them.
  const ipv6 = all.filter(({host}) => host.startsWith('['));
  const others = all.filter((relay) => !ipv6.includes(relay));
  return [...nearest(ipv6), ...nearest(others)];
}

/**
 * @param {Record<'type' | 'transport' | 'host' | 'port' | 'site' | 'username' | 'credential', string>[]} relays
 * @returns {RTCIceServer[]}
 */
function nearest(relays) {
  const udp = relays.filter(({type, transport}) => type === 'turn' && transport === 'udp');
  const tls = relays.filter(({type}) => type === 'turns');
  const tcp = relays.filter(({type, transport}) => type === 'turn' && transport === 'tcp');
  // Some networks allow only port 443, and TLS on that port requires a certificate that the browser trusts.
  const shared = tcp.find(({port}) => port === '443');
  /** @param {typeof relays} list */
  const inOtherSite = (list) => {
    const others = list.filter(({site}) => site && site !== list[0].site);
    return others.find(({port}) => port === '443') ?? others[0];
  };
  return [...new Set([udp[0], inOtherSite(udp) ?? udp[1], tcp[0], shared, inOtherSite(tcp), ...tls.slice(0, 2), inOtherSite(tls)])].flatMap((each) => (each
    ? [{urls: `${each.type}:${each.host}:${each.port}?transport=${each.transport}`, username: each.username, credential: each.credential}] : []));
}

/**
 * Requests an allocation from the relays, and resolves to null if one succeeds.
 * @param {RTCIceServer[]} iceServers
 * @returns {Promise<Verdict | null>}
 */
export function checkRelays(iceServers) {
  if (!iceServers.length) return Promise.resolve(null); // All connections are direct.
  const connection = new RTCPeerConnection({iceServers, iceTransportPolicy: 'relay'});
  let refusal = 0;
  /** @type {Promise<Verdict | null>} */
  const verdict = new Promise((resolve) => {
    const none = () => resolve(refusal ? {cause: 'relay', code: refusal} : {cause: 'network', code: 0});
    connection.addEventListener('icecandidate', ({candidate}) => (candidate?.candidate ? resolve(null) : candidate || none()));
    // 701 means no response; codes below 700 come from the relay.
    connection.addEventListener('icecandidateerror', ({errorCode}) => { if (errorCode < 700) refusal = errorCode; });
    setTimeout(none, TIMEOUT_MILLIS);
  });
  connection.createDataChannel('check');
  connection.setLocalDescription();
  return verdict.finally(() => connection.close());
}
