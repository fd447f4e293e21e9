package org.trestle.xmpp.stream;

import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.stanza.Stanza;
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
     * Sends any stanzas that are still waiting for replication, and then a final acknowledgement, so that the peer does
     * not resend handled stanzas on its next stream (XEP-0198 4). Sending those stanzas can end the stream. The
     * acknowledgement is therefore sent through {@code stream}, which checks for that, and not directly to the
     * transport.
     */
    void sendFinalAcknowledgement(StreamCore stream) {
        StreamListener listener = stream.listener();
        StreamManagement management = listener == null ? null : listener.management();
        if (management != null && management.isEnabled()) {
            management.ending();
            if (!stream.endedByPeer()) {
                stream.sendXml(StreamXml.acknowledgement(management.handled()));
            }
        }
    }

    void watchBuffers(BufferUsageListener watch) {
        buffers = watch;
        early.watch(watch);
        transport.watchBuffers(watch);
    }

    /**
     * Discards the unsent output of an ended stream if memory is short. Otherwise such a stream waits for its peer to
     * read.
     */
    void discardUnderMemoryPressure() {
        if (buffers != null && buffers.mustDiscard()) {
            transport.discard();
        }
    }
}
