package org.trestle.xmpp.stream;

import org.jspecify.annotations.Nullable;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.stream.StreamCounters.Event;

/**
 * Writes the stanzas and acknowledgements of one stream to its transport, and reports the memory of unsent output. Confined to the
 * stream's event loop.
 */
final class StreamOutput {
    private final StreamTransport transport;
    private final StreamCounters counters;
    private final PreBindStanzaQueue early;
    private @Nullable BufferUsageListener buffers;

    StreamOutput(StreamTransport transport, StreamLimits limits, StreamCounters counters) {
        this.transport = transport;
        this.counters = counters;
        this.early = new PreBindStanzaQueue(limits.maxWaiting());
    }

    void write(Stanza stanza) {
        counters.count(Event.STANZA_SENT);
        transport.send(stanza);
    }

    /** Returns the queue for stanzas that are sent before the stream is open. */
    PreBindStanzaQueue early() {
        return early;
    }

    /**
     * Sends a final acknowledgement, so that the peer does not resend handled stanzas on its next stream (XEP-0198 4).
     * Outbound stanzas that are still waiting for replication are sent first, and sending them can end the stream. The
     * acknowledgement therefore goes through {@code stream}, which sends nothing once it has ended, and not directly to
     * the transport.
     */
    void sendFinalAcknowledgement(StreamLifecycleHandler stream) {
        StreamListener listener = stream.listener();
        StreamManagementCallbacks management = listener == null ? null : listener.management();
        if (management != null && management.isEnabled()) {
            management.ending();
            if (!stream.endedByPeer()) {
                stream.sendXml(StreamLevelXmlBuilder.acknowledgement(management.finalCount()));
            }
        }
    }

    void watchBuffers(BufferUsageListener watch) {
        buffers = watch;
        early.watch(watch);
        transport.watchBuffers(watch);
    }

    /**
     * Discards the unsent output of an ended stream if memory is short. With enough memory, the output is kept so that
     * the peer can still read it.
     */
    void discardUnderMemoryPressure() {
        if (buffers != null && buffers.mustDiscard()) {
            transport.discard();
        }
    }
}
