// Finds the relay that carries a page's media. A browser may choose the relay of any node.

/** Runs in the page, before the page's own scripts. */
export function watchRelay() {
  if (!window.RTCPeerConnection) return; // This is the blank page of a new tab.
  const connections = [], { setLocalDescription } = RTCPeerConnection.prototype;
  RTCPeerConnection.prototype.setLocalDescription = function (...description) {
    if (!connections.includes(this)) connections.push(this);
    return setLocalDescription.apply(this, description);
  };
  /** Returns the local address of the newest connection, which is the relay's for a page that uses only relays. */
  window.relayAddress = async () => {
    const stats = await connections.findLast((each) => each.connectionState === "connected")?.getStats();
    const pair = stats?.get([...stats.values()].find(({ type }) => type === "transport")?.selectedCandidatePairId) ??
      [...stats?.values() ?? []].find(({ selected }) => selected); // Firefox marks the pair itself.
    return stats?.get(pair?.localCandidateId)?.address;
  };
}
